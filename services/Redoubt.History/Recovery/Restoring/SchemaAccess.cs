using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Compares who may use a schema in two states. A schema may be all that keeps a role from its objects.</summary>
internal sealed record SchemaAccess(NpgsqlConnection State, uint Oid)
{
    private const string Users = """
        SELECT DISTINCT grantee::int8, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
        FROM pg_namespace, aclexplode(CASE WHEN nspacl IS NULL THEN acldefault('n', nspowner) WHEN cardinality(nspacl) > 0 THEN nspacl END)
        WHERE oid = $1::oid AND privilege_type = 'USAGE' ORDER BY 2
        """;

    /// <summary>A role that the state lacks counts as <c>PUBLIC</c>.</summary>
    private const string CanUse =
        "SELECT has_schema_privilege(coalesce((SELECT rolname FROM pg_roles WHERE oid = $1::oid), 'public'), $2::oid, 'USAGE')";

    /// <summary>Null if the state has no schema of that name.</summary>
    public static async Task<SchemaAccess?> FindAsync(NpgsqlConnection state, string name, CancellationToken cancellation) =>
        await state.OidsAsync("SELECT oid FROM pg_namespace WHERE nspname = $1", cancellation, name)
            is [var oid] ? new SchemaAccess(state, oid) : null;

    /// <summary>The roles that this schema admits and the other one does not, as SQL.</summary>
    public async Task<List<string>> BeyondAsync(SchemaAccess other, CancellationToken cancellation)
    {
        List<string> roles = [];
        foreach (var (oid, role) in await State.RowsAsync(Users, row => (row.GetInt64(0), row.GetString(1)), cancellation, (long)Oid))
        {
            if (!await other.State.ScalarAsync<bool>(CanUse, cancellation, oid, (long)other.Oid))
            {
                roles.Add(role);
            }
        }

        return roles;
    }
}
