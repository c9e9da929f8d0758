using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>
/// Keeps a recovery from showing old values to new roles. The values may go into a column that was added again, or into a table that was
/// created again, whose grants may have been given only because those values were gone.
/// </summary>
internal static class ColumnReaders
{
    /// <summary>
    /// Each role that is granted SELECT on the table $1 or on its column $2, with the SQL that revokes the grant. Only the grantor can
    /// revoke a grant, and only while it has the privilege itself, so the owner's grants come last.
    /// </summary>
    private const string Readers = """
        SELECT grantee::int8, CASE grantor WHEN relowner THEN step ELSE format('SET ROLE %s; %s RESET ROLE;', grantor::regrole, step) END
        FROM pg_class c, LATERAL (
            SELECT '', relacl UNION ALL SELECT format(' (%I)', attname), attacl FROM pg_attribute
            WHERE attrelid = c.oid AND attname = $2::name) a (part, acl),
          aclexplode(CASE WHEN cardinality(acl) > 0 THEN acl END),
          format('REVOKE SELECT%s ON %s FROM %s%s;', part, (pg_identify_object(c.tableoid, c.oid, 0)).identity,
            CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN ' CASCADE' END) step
        WHERE c.oid = $1::oid AND privilege_type = 'SELECT' AND grantee <> relowner ORDER BY grantor = relowner, 2
        """;

    /// <summary>Whether the role $1 may read the column $3 of the table $2. A role that the state lacks counts as <c>PUBLIC</c>.</summary>
    private const string CanRead = """
        SELECT has_column_privilege(coalesce((SELECT rolname FROM pg_roles WHERE oid = $1::oid), 'public'), $2::oid, $3::int2, 'SELECT')
        """;

    /// <exception cref="HistoryException">A role would read such values, and could not at that point.</exception>
    public static async Task RefuseNewAsync(Sessions sessions, RecoveryPlan plan, CancellationToken cancellation)
    {
        var tables = plan.AllReplaced.Members.ExceptBy(plan.AllCreated.Members.Select(table => table.Oid), table => table.Oid).ToList();
        var stayed = await TableCatalog.ReadAsync(sessions.Live, tables.Select(table => table.Oid), cancellation);
        foreach (var then in tables)
        {
            var same = stayed.GetValueOrDefault(then.Oid);
            if ((same?.Oid ?? (await Relation.FindAsync(sessions.Live, then.Schema, then.Name, cancellation))?.Oid) is not { } now)
            {
                continue;
            }

            foreach (var column in then.Columns.Where(column => same?.Column(column.Number) is null))
            {
                await RefuseAsync(sessions, then, column, now, cancellation);
            }
        }
    }

    private static async Task RefuseAsync(Sessions sessions, Table then, Column column, uint now, CancellationToken cancellation)
    {
        List<string> statements = [];
        foreach (var (role, revoke) in await sessions.Live.RowsAsync(
            Readers, row => (row.GetInt64(0), row.GetString(1)), cancellation, (long)now, column.Name))
        {
            if (!await sessions.Past.ScalarAsync<bool>(CanRead, cancellation, role, (long)then.Oid, column.Number))
            {
                statements.Add(revoke);
            }
        }

        if (statements.Count > 0)
        {
            throw HistoryException.WithRemedies(
                $"Nothing was recovered, because further roles could read column {column.Sql} of {then.Display}",
                $"first run {string.Join(' ', statements)}");
        }
    }
}
