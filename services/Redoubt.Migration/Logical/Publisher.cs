using System.Security.Cryptography;
using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Orchestration.Imports;
using Redoubt.Postgres;
using Redoubt.Postgres.Libpq;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.Migration.Logical;

/// <summary>Manages the publication, the slot and the login on the side that sends rows. Sessions must be in that database.</summary>
internal static class Publisher
{
    /// <summary>The name of the password file, for <see cref="Endpoint.PrivateFile"/>.</summary>
    public const string PasswordFile = "pgpass";

    private const string Tables = $"SELECT c.oid::regclass::text FROM {Scope.Relations} WHERE {Scope.ReplicatedTable}";
    private const int TablesAtOnce = 500;

    /// <summary>Values keep their digits and their meaning as text. A subscriber asks for that itself only from PostgreSQL 15 on.</summary>
    private const string ExactText = " -c DateStyle=ISO -c IntervalStyle=postgres -c extra_float_digits=3";

    /// <summary>Lists the tables, because only a superuser may publish all, and a table that is created later may have no key.</summary>
    /// <exception cref="CliException">A table has no replica identity, so its UPDATE would fail from now on.</exception>
    public static async Task PublishAsync(NpgsqlConnection publisher, string name, CancellationToken cancellation)
    {
        var tables = await publisher.TextsAsync($"{Tables} ORDER BY c.oid", cancellation);
        if (await KeylessAsync(publisher, cancellation) is [var keyless, ..])
        {
            throw new CliException(
                $"Table {keyless} of database \"{publisher.Database}\" has no replica identity", "run the check, which names the fix.");
        }

        await publisher.RunAsync($"CREATE PUBLICATION {name}", cancellation);

        // The short timeout gives up the locks before an application's transaction could become the victim of a deadlock with them.
        await publisher.ExecuteAsync("SET lock_timeout = '300ms'", cancellation);
        foreach (var some in tables.Chunk(TablesAtOnce))
        {
            await AddAsync(some);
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
                // Add the tables one at a time. Such a wait holds no other lock, and makes autovacuum give way.
                await publisher.ExecuteAsync("SET lock_timeout = 0", cancellation);
                foreach (string table in names)
                {
                    await AddAsync([table]);
                }

                await publisher.ExecuteAsync("SET lock_timeout = '300ms'", cancellation);
            }
        }
    }

    public static Task<List<string>> KeylessAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        session.TextsAsync($"{Tables} AND c.relreplident <> 'f' AND pg_get_replica_identity_index(c.oid) IS NULL", cancellation);

    /// <summary>The obstacle of each table whose replica identity does not work between these two servers, by the table's name.</summary>
    public static async Task<Dictionary<string, Obstacle>> UnfitAsync(
        NpgsqlConnection publisher, NpgsqlConnection subscriber, CancellationToken cancellation) => (
        from identity in await ReplicaIdentity.ReadAsync(publisher, cancellation)
        let obstacle = identity.Judge(publisher.Database, publisher.PostgreSqlVersion.Major, subscriber.PostgreSqlVersion.Major)
        where obstacle?.Severity == Severity.Blocker
        select (identity.Table, obstacle)).ToDictionary();

    /// <summary>Lets the cluster's role of a subscription read the rows of a new table. It can decode all rows anyway.</summary>
    public static Task AllowCopyAsync(NpgsqlConnection cluster, string name, CancellationToken cancellation) =>
        cluster.CommitAsync([$"ALTER ROLE {name} BYPASSRLS", $"GRANT pg_read_all_data TO {name}"], cancellation);

    public static Task<bool> HasSlotAsync(NpgsqlConnection publisher, DatabaseRecord database, CancellationToken cancellation) =>
        publisher.ScalarAsync<bool>(
            "SELECT wal_status IS DISTINCT FROM 'lost' FROM pg_replication_slots WHERE slot_name = $1", cancellation, database.Slot);

    /// <summary>Whether a database's rows are copied, but its slot is lost, so that the changes since the copy are gone.</summary>
    public static async Task<bool> IsLostAsync(ImportRun run, DatabaseRecord database, CancellationToken cancellation) =>
        database.Copy >= LogicalImport.Copy.Filled
        && !await run.Source.Server.InSessionAsync(null, source => HasSlotAsync(source, database, cancellation), cancellation);

    /// <exception cref="CliException">The publication lacks a table or a kind of change.</exception>
    public static async Task RequireCompleteAsync(NpgsqlConnection publisher, string name, CancellationToken cancellation)
    {
        const string Missing = $"""
            {Tables} AND NOT EXISTS (
              SELECT FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid
              WHERE prrelid = c.oid AND pubname = $1 AND pubinsert AND pubupdate AND pubdelete AND pubtruncate)
            LIMIT 1
            """;
        if (await publisher.ScalarAsync<string>(Missing, cancellation, name) is { } table)
        {
            throw new CliException(
                $"Table {table} of database \"{publisher.Database}\" is new, or no longer published in full", "try again.");
        }
    }

    /// <summary>
    /// The connection string of a subscription. The cluster gets a role for it, whose password only the subscription knows.
    /// </summary>
    public static async Task<string> ConninfoAsync(
        ImportRun run, Endpoint side, NpgsqlConnection publisher, string name, CancellationToken cancellation)
    {
        string options = Endpoint.SenderOptions(publisher.PostgreSqlVersion.Major) + ExactText;
        if (side.Uri is not null)
        {
            return $"{side.ToConninfo(publisher.Database, name, options)} passfile={Endpoint.PrivateFile(PasswordFile)}";
        }

        var address = HostAndPort.Parse(run.Order.ClusterAddress ?? "") ?? throw NoAddress();
        string password = RandomNumberGenerator.GetHexString(48);
        await publisher.ExecuteAsync("SET password_encryption = 'scram-sha-256'", cancellation);
        bool exists = await publisher.ScalarAsync<bool>("SELECT to_regrole($1) IS NOT NULL", cancellation, name);
        await publisher.RunAsync($"{(exists ? "ALTER" : "CREATE")} ROLE {name} LOGIN REPLICATION PASSWORD '{password}'", cancellation);
        await publisher.RunAsync($"GRANT CONNECT ON DATABASE {Quote.Name(publisher.Database)} TO {name}", cancellation);
        return Conninfo.Join(
        [
            ("host", address.Host), ("port", FormattableString.Invariant($"{address.Port}")), ("dbname", publisher.Database),
            ("user", name), ("password", password), ("connect_timeout", "10"), ("options", options),
        ]);
    }

    public static CliException NoAddress() =>
        new("The other server must connect to this cluster", "give the host and port at which it reaches the primary.");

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
