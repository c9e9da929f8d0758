using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Keeps a copy from giving more access than its original. A copy that would is "closed": only superusers can use it.</summary>
internal static class CopyRights
{
    /// <summary>A table's access rules, without the OIDs of its parts, so that a recreated table can compare equal.</summary>
    private const string OfTable = """
        SELECT concat_ws(' ', relowner, relacl, relrowsecurity, relforcerowsecurity,
          ARRAY(SELECT (attname, attacl) FROM pg_attribute WHERE attrelid = c.oid AND attacl IS NOT NULL AND NOT attisdropped
            ORDER BY attname),
          ARRAY(SELECT (polcmd, polpermissive, polroles, pg_get_expr(polqual, polrelid)) FROM pg_policy WHERE polrelid = c.oid
            ORDER BY polname))
        FROM pg_class c WHERE oid = $1::oid
        """;

    /// <summary>The statements that give the name $3 the owner and privileges of the schema or database ($1) with the OID $2.</summary>
    private const string Opening = """
        SELECT concat_ws(E'\n', format('ALTER %s %I OWNER TO %s;', kind, $3, owner::regrole), (
            SELECT string_agg(format('GRANT %s ON %s %I TO %s;', privilege_type, kind, $3,
              CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END), E'\n')
            FROM aclexplode(CASE WHEN cardinality(acl) > 0 THEN acl END) WHERE grantee <> owner))
        FROM (
            SELECT 'SCHEMA', oid, nspowner, nspacl FROM pg_namespace
            UNION ALL SELECT 'DATABASE', oid, datdba, coalesce(datacl, acldefault('d', datdba)) FROM pg_database) o (kind, id, owner, acl)
        WHERE (kind, id) = ($1, $2::oid)
        """;

    /// <summary>Closes, in the past state, the tables that are copies or that exist under another name. Call it first.</summary>
    public static async Task CloseTablesAsync(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
    {
        foreach (var (family, schema, _) in plan.Created)
        {
            if (!plan.IsCopy && await Relation.FindAsync(sessions.Live, family.Root.Oid, cancellation) is null)
            {
                continue;
            }

            bool isWider = false;
            foreach (var table in family.Members)
            {
                isWider |= await IsWiderAsync(sessions, table, schema == family.Root.Schema ? table.Schema : schema, cancellation);
            }

            if (!isWider)
            {
                continue;
            }

            await sessions.Past.ApplyResultsAsync(
                "SELECT format('ALTER TABLE %s OWNER TO CURRENT_USER', t::regclass) FROM unnest($1::oid[]) t", cancellation, family.Oids);
            await sessions.Past.ExecuteAsync("UPDATE pg_class SET relacl = NULL WHERE oid = ANY ($1::oid[])", cancellation, family.Oids);
            await sessions.Past.ExecuteAsync(
                "UPDATE pg_attribute SET attacl = NULL WHERE attrelid = ANY ($1::oid[]) AND attacl IS NOT NULL", cancellation, family.Oids);
            report.LeftOut.Add(Withheld(family.Root.Display));
        }
    }

    /// <summary>Closes a schema in the past state. Its views and functions may have been narrowed since, which no grant shows.</summary>
    public static async Task CloseSchemaAsync(
        NpgsqlConnection past, uint schema, string copy, RecoveryReport report, CancellationToken cancellation)
    {
        string? opening = await past.ScalarAsync<string>(Opening, cancellation, "SCHEMA", (long)schema, copy);
        await past.ApplyResultsAsync(
            "SELECT format('ALTER SCHEMA %s OWNER TO CURRENT_USER', $1::oid::regnamespace)", cancellation, (long)schema);
        await past.ExecuteAsync("UPDATE pg_namespace SET nspacl = NULL WHERE oid = $1::oid", cancellation, (long)schema);
        report.LeftOut.Add(Withheld($"schema {report.Source}") with { Sql = opening });
    }

    /// <summary>Closes a live database. The rules of <c>pg_hba.conf</c> that name the original do not cover it.</summary>
    public static async Task CloseDatabaseAsync(NpgsqlConnection admin, string name, RecoveryReport report, CancellationToken cancellation)
    {
        uint oid = await admin.ScalarAsync<uint>("SELECT oid FROM pg_database WHERE datname = $1", cancellation, name);
        string? opening = await admin.ScalarAsync<string>(Opening, cancellation, "DATABASE", (long)oid, report.Target!);
        await admin.ApplyAsync($"ALTER DATABASE {SqlText.Name(name)} OWNER TO CURRENT_USER", cancellation);
        await Privileges.ResetAsync(admin, new CatalogObject(CatalogObject.Databases, oid), cancellation);
        await admin.ApplyAsync($"REVOKE ALL ON DATABASE {SqlText.Name(name)} FROM PUBLIC", cancellation);
        report.LeftOut.Add(Withheld($"database {report.Source}") with { Sql = opening });
    }

    /// <summary>Whether a past table, put into a live schema, could admit roles that its present version or successor does not.</summary>
    private static async Task<bool> IsWiderAsync(Sessions sessions, Table table, string schema, CancellationToken cancellation)
    {
        Relation?[] found =
        [
            await Relation.FindAsync(sessions.Live, table.Oid, cancellation),
            await Relation.FindAsync(sessions.Live, table.Schema, table.Name, cancellation),
        ];
        var origin = (await SchemaAccess.FindAsync(sessions.Past, table.Schema, cancellation))!;
        var target = await SchemaAccess.FindAsync(sessions.Live, schema, cancellation) ?? origin;
        string? then = await sessions.Past.ScalarAsync<string>(OfTable, cancellation, (long)table.Oid);
        foreach (var present in found.OfType<Relation>().Distinct())
        {
            var home = (await SchemaAccess.FindAsync(sessions.Live, present.Schema, cancellation))!;
            if (then != await sessions.Live.ScalarAsync<string>(OfTable, cancellation, (long)present.Oid)
                || await target.BeyondAsync(home, cancellation) is not [])
            {
                return true;
            }
        }

        return found is [null, null] && await target.BeyondAsync(origin, cancellation) is not [];
    }

    private static Leftover Withheld(string name) =>
        new($"owner and privileges of {name}", null, "they could admit roles that the original does not, so only superusers read the copy");
}
