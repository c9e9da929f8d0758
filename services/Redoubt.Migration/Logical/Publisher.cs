using System.Security.Cryptography;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Processes;

namespace Redoubt.Migration.Logical;

/// <summary>The publication, the slot and the login on the side that the rows come from. The sessions are in that database.</summary>
internal static class Publisher
{
    /// <summary>Relative to the data directory of whichever compute is the primary, in a folder that base backups leave out.</summary>
    public const string PasswordFile = "pg_stat_tmp/import.pgpass";

    private const int TablesAtOnce = 500;

    /// <summary>Values keep their digits and their meaning as text. A subscriber asks for that itself only from PostgreSQL 15 on.</summary>
    private const string ExactText = " -c DateStyle=ISO -c IntervalStyle=postgres -c extra_float_digits=3";

    /// <summary>Lists the tables, because only a superuser may publish all, and a table that is created later may have no key.</summary>
    /// <exception cref="MigrationException">A table has no replica identity, so its UPDATE would fail from now on.</exception>
    public static async Task PublishAsync(NpgsqlConnection publisher, string name, CancellationToken cancellation)
    {
        var tables = await publisher.RowsAsync(
            $"""
            SELECT c.oid::regclass::text, c.relreplident = 'f' OR pg_get_replica_identity_index(c.oid) IS NOT NULL
            FROM {Scope.Relations} WHERE {Scope.ReplicatedTable} ORDER BY c.oid
            """,
            row => (Name: row.GetString(0), HasIdentity: row.GetBoolean(1)),
            cancellation);
        if (tables.Find(table => !table.HasIdentity).Name is { } keyless)
        {
            throw new MigrationException(
                $"Table {keyless} of database \"{publisher.Database}\" has no replica identity; run the check, which names the fix.");
        }

        await publisher.RunAsync($"CREATE PUBLICATION {name}", cancellation);

        // It gives its locks up before an application's transaction could be chosen as the victim of a deadlock with it.
        await publisher.ExecuteAsync("SET lock_timeout = '300ms'", cancellation);
        foreach (var some in tables.Chunk(TablesAtOnce))
        {
            await AddAsync(some.Select(table => table.Name).ToArray());
        }

        await publisher.ExecuteAsync("SET lock_timeout = 0", cancellation);

        async Task AddAsync(string[] names)
        {
            try
            {
                await publisher.RunAsync($"ALTER PUBLICATION {name} ADD TABLE ONLY {string.Join(", ONLY ", names)}", cancellation);
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.LockNotAvailable)
            {
                // Waiting for one table holds no other, and makes autovacuum give way.
                await publisher.ExecuteAsync("SET lock_timeout = 0", cancellation);
                foreach (string table in names)
                {
                    await AddAsync([table]);
                }

                await publisher.ExecuteAsync("SET lock_timeout = '300ms'", cancellation);
            }
        }
    }

    /// <exception cref="MigrationException">The publication lacks a table or a kind of change.</exception>
    public static async Task RequireCompleteAsync(NpgsqlConnection publisher, string name, CancellationToken cancellation)
    {
        const string Missing = $"""
            SELECT c.oid::regclass::text FROM {Scope.Relations} WHERE {Scope.ReplicatedTable} AND NOT EXISTS (
              SELECT FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid
              WHERE prrelid = c.oid AND pubname = $1 AND pubinsert AND pubupdate AND pubdelete AND pubtruncate)
            LIMIT 1
            """;
        if (await publisher.ScalarAsync<string>(Missing, cancellation, name) is { } table)
        {
            throw new MigrationException(
                $"Table {table} of database \"{publisher.Database}\" is new, or no longer published in full; the copy must begin again.");
        }
    }

    /// <summary>
    /// The connection string of a subscription. The cluster gets a role for it, whose password only the subscription knows.
    /// </summary>
    public static async Task<string> ConninfoAsync(
        ImportRun run, Endpoint side, NpgsqlConnection publisher, string name, CancellationToken cancellation)
    {
        (string, string)[] common =
            [("connect_timeout", "10"), ("options", Endpoint.SenderOptions(publisher.PostgreSqlVersion.Major) + ExactText)];
        if (side.Uri is { } uri)
        {
            return $"{uri.ToConninfo(publisher.Database)} {ServerUri.Conninfo([("passfile", PasswordFile), .. common])}";
        }

        var address = HostAndPort.Parse(run.Order.ClusterAddress ?? "") ?? throw NoAddress();
        string password = RandomNumberGenerator.GetHexString(48);
        bool exists = await publisher.ScalarAsync<bool>("SELECT to_regrole($1) IS NOT NULL", cancellation, name);
        await publisher.RunAsync($"{(exists ? "ALTER" : "CREATE")} ROLE {name} LOGIN REPLICATION PASSWORD '{password}'", cancellation);
        await publisher.RunAsync($"GRANT CONNECT ON DATABASE {Sql.Identifier(publisher.Database)} TO {name}", cancellation);
        return ServerUri.Conninfo(
        [
            ("host", address.Host), ("port", FormattableString.Invariant($"{address.Port}")), ("dbname", publisher.Database),
            ("user", name), ("password", password), .. common,
        ]);
    }

    public static MigrationException NoAddress() =>
        new("The other server must connect to this cluster; give the host and port at which it reaches the primary.");

    /// <summary>Commits a message, and returns its LSN. A subscriber that has received that LSN shows all earlier commits.</summary>
    public static async Task<string> MarkAsync(NpgsqlConnection publisher, CancellationToken cancellation) =>
        (await publisher.ScalarAsync<string>("SELECT pg_logical_emit_message(true, 'redoubt_import', ''::text)::text", cancellation))!;

    /// <summary>Whether a published table was changed by a commit after a marker. The slot's subscription must be disabled.</summary>
    public static async Task<bool> HasChangesAsync(NpgsqlConnection publisher, string name, string marker, CancellationToken cancellation)
    {
        await MarkAsync(publisher, cancellation); // flushes asynchronous commits
        await DetachAsync(publisher, name, cancellation);
        return await publisher.ScalarAsync<bool>(
            """
            SELECT EXISTS (
              SELECT FROM pg_logical_slot_peek_binary_changes($1::name, NULL, NULL, 'proto_version', '1', 'publication_names', $1)
              GROUP BY xid::text HAVING max(lsn) > $2::pg_lsn AND bool_or(chr(get_byte(data, 0)) IN ('I', 'U', 'D', 'T')))
            """,
            cancellation, name, marker);
    }

    /// <summary>Drops all slots, publications and roles with the database's prefix, also when the database is gone.</summary>
    public static async Task RemoveAsync(Endpoint side, DatabaseRecord database, CancellationToken cancellation)
    {
        await using var publisher = await side.OpenIfThereAsync(database.Name, cancellation)
            ?? await side.OpenBesideAsync(database.Name, cancellation);
        await DetachAsync(publisher, database.Prefix, cancellation);
        foreach (string statement in await publisher.TextsAsync(
            """
            SELECT format('SELECT pg_drop_replication_slot(%L)', slot_name) FROM pg_replication_slots WHERE starts_with(slot_name, $1)
            UNION ALL SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication WHERE starts_with(pubname, $1)
            UNION ALL SELECT format(verb, rolname) FROM pg_roles, unnest(ARRAY['DROP OWNED BY %I', 'DROP ROLE %I']) verb
              WHERE starts_with(rolname, $1)
            """,
            cancellation, database.Prefix))
        {
            await publisher.RunAsync(statement, cancellation);
        }
    }

    /// <summary>Ends the WAL senders of slots. One whose peer has vanished would keep its slot for a minute.</summary>
    private static async Task DetachAsync(NpgsqlConnection publisher, string prefix, CancellationToken cancellation)
    {
        const string End = "SELECT count(pg_terminate_backend(active_pid)) FROM pg_replication_slots WHERE starts_with(slot_name, $1)";
        while (await publisher.ScalarAsync<long>(End, cancellation, prefix) > 0)
        {
            await Task.Delay(10, cancellation);
        }
    }
}
