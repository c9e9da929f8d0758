using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Checks;

/// <summary>Checks whether the target holds data that the copy would destroy: it drops and recreates the databases that it fills.</summary>
public static class Emptiness
{
    /// <summary>CloudNativePG puts this function into the database postgres for its Pooler.</summary>
    private const string PoolerFunction =
        "(nspname, proname) = ('public', 'user_search') AND EXISTS (SELECT FROM pg_roles WHERE rolname = 'cnpg_pooler_pgbouncer')";

    private static string FirstObject(string ignoredFunctions) => $"""
        SELECT pg_describe_object(class, id, 0) FROM (
          SELECT 1, c.tableoid, c.oid FROM {Scope.Relations} WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND {Scope.UserSchema}
          UNION ALL SELECT 2, c.tableoid, c.oid FROM {Scope.Relations} WHERE relkind IN ('S', 'c') AND {Scope.UserSchema}
          UNION ALL SELECT 3, p.tableoid, p.oid FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
            WHERE {Scope.UserSchema} AND NOT ({ignoredFunctions})
          UNION ALL SELECT 4, t.tableoid, t.oid FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace
            WHERE typtype IN ('d', 'e', 'r') AND {Scope.UserSchema}
          UNION ALL (SELECT 5, 'pg_largeobject'::regclass, oid FROM pg_largeobject_metadata LIMIT 1)
          UNION ALL SELECT 6, tableoid, oid FROM pg_foreign_server) objects (rank, class, id)
        WHERE NOT EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = id AND objsubid = 0 AND deptype IN ('e', 'i'))
        ORDER BY rank, id LIMIT 1
        """;

    /// <summary>Selects a description of each configuration table of an extension, and a statement that finds a user's row in it.</summary>
    private const string Configuration = """
        SELECT format('the rows of table %s', relid::regclass),
          CASE WHEN has_table_privilege(relid, 'SELECT') AND NOT row_security_active(relid)
            THEN format('SELECT EXISTS (SELECT FROM ONLY %s %s)', relid::regclass, filter) ELSE 'SELECT true' END
        FROM pg_extension, unnest(extconfig, extcondition) u (relid, filter) JOIN pg_class c ON c.oid = relid WHERE relkind = 'r'
        """;

    /// <summary>
    /// Describes a user's object, such as <c>table public.orders</c>; null if there are only schemas and extensions. The connection must
    /// come from <see cref="Server.OpenAsync"/>.
    /// </summary>
    public static Task<string?> FirstObjectAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        FirstObjectAsync(connection, "false", cancellation);

    /// <summary>Whether a source's database has nothing to move. The objects of the source's own operator stay behind.</summary>
    internal static async Task<bool> HasNothingToMoveAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        await FirstObjectAsync(connection, PoolerFunction, cancellation) is null;

    private static async Task<string?> FirstObjectAsync(NpgsqlConnection connection, string ignored, CancellationToken cancellation)
    {
        string? first = await connection.ScalarAsync<string>(FirstObject(ignored), cancellation);
        foreach (var (rows, exist) in await connection.RowsAsync(Configuration, row => (row.GetString(0), row.GetString(1)), cancellation))
        {
            first ??= await connection.ScalarAsync<bool>(exist, cancellation) ? rows : null;
        }

        return first;
    }

    /// <summary>The other databases of a server that hold something, or cannot be looked into.</summary>
    internal static async Task<List<string>> OthersAsync(Server server, IEnumerable<string> known, CancellationToken cancellation)
    {
        List<string> used = [];
        var names = await server.InSessionAsync(null, session => session.TextsAsync(Scope.Databases, cancellation), cancellation);
        foreach (string name in names.Except(known))
        {
            Task<bool> looking = server.InSessionAsync(name, session => HasNothingToMoveAsync(session, cancellation), cancellation);
            await ((Task)looking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            used.AddRange(looking is { IsCompletedSuccessfully: true, Result: true } ? [] : [name]);
        }

        return used;
    }

    /// <summary>An import needs a whole empty cluster. An export needs only the databases that it writes.</summary>
    internal static async Task<Obstacle?> CheckAsync(Server target, string[] databases, bool export, CancellationToken cancellation)
    {
        const string Closed = "SELECT min(datname::text) FROM pg_database WHERE datname = ANY ($1) AND NOT datallowconn";
        if (await target.InSessionAsync(null, session => session.ScalarAsync<string>(Closed, cancellation, [databases]), cancellation)
            is { } closed)
        {
            return new Obstacle(
                Severity.Blocker, "not-empty", null, $"The target's database \"{closed}\" takes no connections, and may not be empty.",
                "Drop or rename it there.");
        }

        var existing = await target.InSessionAsync(null, session => session.TextsAsync(Scope.Databases, cancellation), cancellation);
        foreach (string database in export ? existing.Intersect(databases) : existing)
        {
            if (await target.InSessionAsync(database, session => FirstObjectAsync(session, cancellation), cancellation) is { } name)
            {
                return new Obstacle(
                    Severity.Blocker, "not-empty", null,
                    $"The {(export ? "target" : "cluster")} is not empty: database \"{database}\" has {name}.",
                    export ? "Export to another server, or drop that database there." : "Import into a new cluster.");
            }
        }

        const string Foreign = "SELECT min(datname::text) FROM pg_database WHERE datname = ANY ($1) AND NOT pg_has_role(datdba, 'USAGE')";
        return await target.InSessionAsync(null, session => session.ScalarAsync<string>(Foreign, cancellation, [databases]), cancellation)
            is { } foreign
            ? new Obstacle(
                Severity.Blocker, "drop-right", null, $"The target's empty database \"{foreign}\" belongs to another user.",
                "Drop it there, or connect as its owner.")
            : null;
    }
}
