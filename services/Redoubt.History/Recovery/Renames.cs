using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>Gives objects of the past state their present names, so that its definitions and values fit the live database.</summary>
internal static class Renames
{
    private const string NameOf = """
        SELECT nspname::text, name::text FROM (
            SELECT tableoid, oid, relnamespace, relname FROM pg_class UNION ALL SELECT tableoid, oid, typnamespace, typname FROM pg_type
            UNION ALL SELECT tableoid, oid, pronamespace, proname FROM pg_proc
            UNION ALL SELECT tableoid, oid, collnamespace, collname FROM pg_collation) o (catalog, oid, schema, name)
          JOIN pg_namespace n ON n.oid = schema WHERE (catalog, o.oid) = ($1::oid, $2::oid)
        """;

    /// <summary>Gives the past state's enum labels the names that <c>ALTER TYPE … RENAME VALUE</c> has given them since.</summary>
    public static async Task FollowLabelsAsync(Sessions sessions, CancellationToken cancellation)
    {
        const string Labels = "SELECT oid::int8, enumlabel::text FROM pg_enum";
        var now = (await sessions.Live.RowsAsync(Labels, row => (row.GetInt64(0), row.GetString(1)), cancellation)).ToDictionary();
        var renamed = (await sessions.Past.RowsAsync(Labels, row => (Oid: row.GetInt64(0), Label: row.GetString(1)), cancellation))
            .Where(value => now.GetValueOrDefault(value.Oid, value.Label) != value.Label).Select(value => value.Oid).ToList();

        // Each label first gets a temporary name, because two labels may have been swapped.
        foreach (var (oid, label) in renamed.Select(oid => (oid, Unused())).Concat(renamed.Select(oid => (oid, now[oid]))))
        {
            await sessions.Past.ExecuteAsync("UPDATE pg_enum SET enumlabel = $2 WHERE oid = $1::oid", cancellation, oid, label);
        }
    }

    /// <summary>Follows the rename or move of a relation, type, function or collation; false if there was none.</summary>
    public static async Task<bool> FollowAsync(Sessions sessions, CatalogObject item, CancellationToken cancellation)
    {
        object[] key = [(long)item.Catalog, (long)item.Oid];
        var now = await sessions.Live.RowsAsync(NameOf, row => (row.GetString(0), row.GetString(1)), cancellation, key);
        var then = await sessions.Past.RowsAsync(NameOf, row => (row.GetString(0), row.GetString(1)), cancellation, key);
        if (now is not [var (schema, name)] || now[0] == then[0])
        {
            return false;
        }

        await MoveAsync(sessions, item, schema, name, cancellation);
        return true;
    }

    /// <summary>Renames an object of the past state, and moves it to a schema unless that is null.</summary>
    public static async Task MoveAsync(Sessions sessions, CatalogObject item, string? schema, string name, CancellationToken cancellation)
    {
        await AlterAsync($"RENAME TO {Unused()}");
        if (schema is not null)
        {
            await sessions.Past.ApplyAsync($"CREATE SCHEMA IF NOT EXISTS {SqlText.Name(schema)}", cancellation);
            await AlterAsync($"SET SCHEMA {SqlText.Name(schema)}");
        }

        await AlterAsync($"RENAME TO {SqlText.Name(name)}");

        Task AlterAsync(string action) => sessions.Past.ApplyResultsAsync(
            "SELECT format('ALTER %s %s %s', replace(type, 'statistics object', 'statistics'), identity, $3) "
            + "FROM pg_identify_object($1::oid, $2::oid, 0)",
            cancellation, (long)item.Catalog, (long)item.Oid, action);
    }

    /// <summary>Follows renames of the roles that the objects use. A dropped role is removed from their grants and policies.</summary>
    /// <returns>Whether the past state has changed.</returns>
    /// <exception cref="HistoryException">An owner has been dropped: any other one would give the object other rights.</exception>
    public static async Task<bool> FollowRolesAsync(
        Sessions sessions, IReadOnlyCollection<CatalogObject> objects, RecoveryReport report, CancellationToken cancellation)
    {
        var roles = await sessions.Past.RowsAsync(
            """
            SELECT refobjid::int8, pg_get_userbyid(refobjid)::text, min(pg_describe_object(classid, objid, 0)) FILTER (WHERE deptype = 'o')
            FROM pg_shdepend JOIN unnest($1::oid[], $2::oid[]) o (classid, objid) USING (classid, objid)
            WHERE dbid IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) AND refclassid = 'pg_authid'::regclass
            GROUP BY refobjid
            """,
            row => (Oid: row.GetInt64(0), Name: row.GetString(1), Owns: row.GetValue(2) as string), cancellation,
            CatalogObject.ArgumentsOf(objects));
        bool changed = false;
        foreach (var (oid, name, owns) in roles)
        {
            string role = SqlText.Name(name);
            string? now = await LiveRoleAsync(sessions, oid, name, cancellation);
            changed |= now != name;
            if (now is null && owns is not null)
            {
                throw new HistoryException(
                    $"Role {role}, which owned {owns}, no longer exists", $"run CREATE ROLE {role}, and recover again.");
            }

            if (now is null)
            {
                await sessions.Past.ApplyAsync([$"REASSIGN OWNED BY {role} TO CURRENT_USER", $"DROP OWNED BY {role}"], cancellation);
                report.LeftOut.Add(new Leftover($"privileges and policies of role {role}", null, "the role no longer exists"));
            }
            else if (now != name)
            {
                await sessions.Past.ApplyAsync($"ALTER ROLE {role} RENAME TO {SqlText.Name(now)}", cancellation);
            }
        }

        return changed;
    }

    /// <summary>The live name of the role with this OID, or else of a live role with this name; null if there is neither.</summary>
    public static Task<string?> LiveRoleAsync(Sessions sessions, long oid, string name, CancellationToken cancellation) =>
        sessions.Live.ScalarAsync<string>(
            "SELECT rolname::text FROM pg_roles WHERE oid = $1::oid OR rolname = $2 ORDER BY oid <> $1::oid", cancellation, oid, name);

    /// <summary>A name that no object has.</summary>
    public static string Unused() => $"redoubt_{Guid.NewGuid():N}";
}
