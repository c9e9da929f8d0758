using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Keeps a copy from giving access that its original does not give. Such a copy becomes the superuser's alone.</summary>
internal static class CopyRights
{
    /// <summary>Of the row <c>c</c> of <c>pg_class</c>. It has no OID of a part, so that a successor can be equal.</summary>
    private const string OfRelation = """
        concat_ws(' ', relowner, relacl, relrowsecurity, relforcerowsecurity,
          ARRAY(SELECT (attname, attacl) FROM pg_attribute WHERE attrelid = c.oid AND attacl IS NOT NULL AND NOT attisdropped
            ORDER BY attname),
          ARRAY(SELECT (polcmd, polpermissive, polroles, pg_get_expr(polqual, polrelid)) FROM pg_policy WHERE polrelid = c.oid
            ORDER BY polname))
        """;

    private const string OfTable = $"SELECT {OfRelation} FROM pg_class c WHERE oid = $1::oid";

    /// <summary>The identifier, name and rights of the schema $1 and its contents; for 0, of the database and its contents.</summary>
    private const string OfAll = $"""
        SELECT concat(class, '/', id), concat(class, '/', (pg_identify_object(class, id, 0)).identity),
          concat(home::regnamespace, ' ', rights)
        FROM (
            SELECT tableoid, oid, relnamespace, {OfRelation} FROM pg_class c
              WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND relpersistence <> 't'
            UNION ALL SELECT tableoid, oid, pronamespace, concat_ws(' ', proowner, proacl) FROM pg_proc
            UNION ALL SELECT tableoid, oid, oid, concat_ws(' ', nspowner, nspacl) FROM pg_namespace) o (class, id, home, rights)
          WHERE $1::oid IN (0, home)
        UNION ALL SELECT 'this', 'database', concat_ws(' ', datdba, datacl) FROM pg_database
          WHERE datname = current_database() AND $1::oid = 0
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

    /// <summary>Closes a schema in the past state, if any right in it has changed. Call it before the schema is renamed.</summary>
    public static async Task CloseSchemaAsync(Sessions sessions, uint schema, RecoveryReport report, CancellationToken cancellation)
    {
        if (await HaveChangedAsync(sessions, schema, cancellation))
        {
            await sessions.Past.ApplyResultsAsync(
                "SELECT format('ALTER SCHEMA %s OWNER TO CURRENT_USER', $1::oid::regnamespace)", cancellation, (long)schema);
            await sessions.Past.ExecuteAsync("UPDATE pg_namespace SET nspacl = NULL WHERE oid = $1::oid", cancellation, (long)schema);
            report.LeftOut.Add(Withheld($"schema {report.Source}"));
        }
    }

    /// <summary>Closes a live database.</summary>
    public static async Task CloseDatabaseAsync(NpgsqlConnection admin, string name, RecoveryReport report, CancellationToken cancellation)
    {
        uint oid = await admin.ScalarAsync<uint>("SELECT oid FROM pg_database WHERE datname = $1", cancellation, name);
        await admin.ApplyAsync($"ALTER DATABASE {SqlText.Name(name)} OWNER TO CURRENT_USER", cancellation);
        await Privileges.ResetAsync(admin, new CatalogObject(CatalogObject.Databases, oid), cancellation);
        await admin.ApplyAsync($"REVOKE ALL ON DATABASE {SqlText.Name(name)} FROM PUBLIC", cancellation);
        report.LeftOut.Add(Withheld($"database {report.Source}"));
    }

    /// <summary>Whether a live object has other rights than the past one with its OID or its name.</summary>
    /// <param name="sessions">The past state must be unchanged.</param>
    /// <param name="schema">The OID of a past schema, or 0 for the whole database.</param>
    /// <param name="cancellation">Stops it.</param>
    public static async Task<bool> HaveChangedAsync(Sessions sessions, uint schema, CancellationToken cancellation)
    {
        var now = await ReadAsync(sessions.Live, 0);
        return (await ReadAsync(sessions.Past, schema)).Any(then => now[then.Key].Except(then).Any());

        async Task<ILookup<string, string>> ReadAsync(NpgsqlConnection state, uint within) =>
            (await state.TableAsync(OfAll, cancellation, (long)within))
                .SelectMany(row => row.Take(2), (row, key) => (Key: key, Rights: row[2])).ToLookup(each => each.Key, each => each.Rights);
    }

    /// <summary>Whether a past table in a live schema could admit roles that its present self or its successor does not.</summary>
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
