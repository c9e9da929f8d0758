using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>A table's grants cover a column that is added again, and may have been given only because that column was gone.</summary>
internal static class ColumnReaders
{
    private const string Readers = """
        SELECT DISTINCT grantee::int8, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
        FROM pg_class, aclexplode(CASE WHEN cardinality(relacl) > 0 THEN relacl END)
        WHERE oid = $1::oid AND privilege_type = 'SELECT' AND grantee <> relowner ORDER BY 2
        """;

    /// <summary>A role that the state lacks counts as <c>PUBLIC</c>.</summary>
    private const string CanRead = """
        SELECT has_column_privilege(coalesce((SELECT rolname FROM pg_roles WHERE oid = $1::oid), 'public'), $2::oid, $3::int2, 'SELECT')
        """;

    /// <exception cref="HistoryException">A role would read one of the plan's columns, and could not at that point.</exception>
    public static async Task RefuseNewAsync(Sessions sessions, RecoveryPlan plan, CancellationToken cancellation)
    {
        foreach (var column in plan.Columns)
        {
            var then = (await Relation.FindAsync(sessions.Past, column.Oid, cancellation))!;
            var now = (await then.SuccessorAsync(sessions.Live, cancellation))!;
            List<string> roles = [];
            foreach (var (oid, role) in await sessions.Live.RowsAsync(
                Readers, row => (row.GetInt64(0), row.GetString(1)), cancellation, (long)now.Oid))
            {
                roles.AddRange(
                    await sessions.Past.ScalarAsync<bool>(CanRead, cancellation, oid, (long)column.Oid, column.Column) ? [] : [role]);
            }

            if (roles.Count > 0)
            {
                throw HistoryException.WithRemedies(
                    $"Nothing was recovered, because further roles could read {await column.DescribeAsync(sessions.Past, cancellation)}; "
                    + $"first run REVOKE SELECT ON {now.Display} FROM {string.Join(", ", roles)};");
            }
        }
    }
}
