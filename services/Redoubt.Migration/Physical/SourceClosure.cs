using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Migration.Physical;

/// <summary>
/// The one transaction that closes the source's databases, also to superusers (docs/decisions/0198). The volume's WAL ends right before its
/// commit record, so the volume has every earlier commit, and its databases stay open. Until that commit, any failure reopens the source.
/// </summary>
/// <param name="Database">The database that stays open; it has no tables.</param>
/// <param name="Reopen">The statements that reopen the source.</param>
public sealed record SourceClosure(uint Xid, string Database, IReadOnlyList<string> Reopen)
{
    private const string Mark = Scope.OwnSchema + ".cutover";
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>A login holds a lock on its database from before it reads pg_database until pg_stat_activity shows it.</summary>
    private const string EndLogins = """
        SELECT count(pg_terminate_backend(pid)) FROM pg_locks
        WHERE locktype = 'object' AND classid = 'pg_database'::regclass AND granted AND pid <> pg_backend_pid()
          AND objid <> (SELECT oid FROM pg_database WHERE datname = current_database())
        """;

    private const string EndSessions = """
        SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
        WHERE datname <> current_database() AND split_part(application_name, ' ', 1) <> $1 AND backend_type <> 'autovacuum worker'
        """;

    private const string EndCatalogReaders = """
        SELECT pg_terminate_backend(pid) FROM pg_locks WHERE relation = 'pg_database'::regclass AND granted AND pid <> pg_backend_pid()
        """;

    /// <summary>A base backup has the positions of subscriptions only in a file that is not copied. This puts them into the WAL.</summary>
    private const string LogOrigins = """
        SELECT pg_replication_origin_advance(external_id, remote_lsn) FROM pg_replication_origin_status WHERE remote_lsn <> '0/0'
        """;

    /// <summary>Tells the user how to reopen the source.</summary>
    public string Notice => "The source's databases are closed now. To reopen them, without what is written to the cluster, "
        + $"run this in its database \"{Database}\": {string.Join(' ', Reopen)}";

    /// <summary>The closure that this import has committed; null when the source is open.</summary>
    public static async Task<SourceClosure?> FindAsync(PhysicalSource source, NpgsqlConnection session, CancellationToken cancellation)
    {
        const string Marks = """
            SELECT split_part(setting, ' ', 2), datname::text FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase,
              unnest(setconfig) setting WHERE split_part(setting, ' ', 1) = $1
            """;
        const string Closed = "SELECT datname::text FROM pg_database WHERE NOT datallowconn AND xmin::text = $1 ORDER BY 1";
        var marks = await session.RowsAsync(Marks, row => (row.GetString(0), row.GetString(1)), cancellation, $"{Mark}={source.Name}");
        return marks is [var (xid, database)] ? Of(xid, database, await session.TextsAsync(Closed, cancellation, xid)) : null;
    }

    /// <summary>Closes the source. Logins wait from the call of <paramref name="paused"/> on.</summary>
    /// <param name="source">The source, whose WAL must be streaming to the volume.</param>
    /// <param name="paused">Called when the pause begins, before the unlogged tables are looked at for the last time.</param>
    /// <param name="prepare">
    /// Gets the closure and an LSN before its commit. It returns once the volume has the WAL up to that LSN and will stop at the commit.
    /// Its result is a reason to refuse the cutover, or null.
    /// </param>
    /// <returns>Why the source stays open; null when it is closed.</returns>
    /// <exception cref="NpgsqlException">It is unknown whether the source is closed.</exception>
    public static async Task<string?> CloseAsync(
        PhysicalSource source, Action paused, Func<SourceClosure, Lsn, Task<string?>> prepare, CancellationToken cancellation)
    {
        await using var unlogged = await UnloggedData.WatchAsync(source, cancellation);
        await using var session = await OpenOutsideAsync(source, cancellation);
        if (await ObstacleAsync(session, unlogged, cancellation) is { } early)
        {
            return early;
        }

        paused();
        string? refusal = await StopWritersAsync(source, session, cancellation) ?? await ObstacleAsync(session, unlogged, cancellation);
        if (refusal is not null)
        {
            return refusal;
        }

        var closed = await session.TextsAsync(UnloggedData.Databases, cancellation);
        closed.Remove(session.Database);
        string xid = (await session.ScalarAsync<string>("SELECT pg_current_xact_id()::xid::text", cancellation))!;
        await session.ExecuteAsync(
            string.Concat(closed.Select(name => $"ALTER DATABASE {Quote.Name(name)} ALLOW_CONNECTIONS false;"))
            + $"ALTER DATABASE {Quote.Name(session.Database)} SET {Mark} = '{source.Name} {xid}'; {LogOrigins}",
            cancellation);
        const string Flush = $"SELECT pg_logical_emit_message(false, '{Mark}', '', true)::text";
        string? flushed = await session.ScalarAsync<string>(Flush, cancellation);
        var closure = Of(xid, session.Database, closed);
        if (await prepare(closure, Lsn.Parse(flushed)) is { } late)
        {
            return late;
        }

        await session.ExecuteAsync("COMMIT", cancellation);
        return null;
    }

    private static SourceClosure Of(string xid, string database, List<string> closed) => new(
        uint.Parse(xid, CultureInfo.InvariantCulture),
        database,
        [
            .. closed.Select(name => $"ALTER DATABASE {Quote.Name(name)} ALLOW_CONNECTIONS true;"),
            $"ALTER DATABASE {Quote.Name(database)} RESET {Mark};",
            $"ALTER DATABASE {Quote.Name(database)} RESET {ClosedSource.State};",
        ]);

    /// <summary>A session cannot close its own database. CloudNativePG and Patroni need postgres, so it stays open if it can.</summary>
    private static async Task<NpgsqlConnection> OpenOutsideAsync(PhysicalSource source, CancellationToken cancellation)
    {
        const string HasData = $"""
            SELECT EXISTS (SELECT FROM {Scope.Relations} WHERE {Scope.UserSchema} AND c.relkind IN ('r', 'p', 'm', 'S'))
              OR EXISTS (SELECT FROM pg_largeobject_metadata)
            """;
        bool hasData = await source.Server.InSessionAsync("postgres", s => s.ScalarAsync<bool>(HasData, cancellation), cancellation);
        return await source.Server.OpenAsync(hasData ? "template1" : "postgres", cancellation);
    }

    private static async Task<string?> ObstacleAsync(NpgsqlConnection session, UnloggedData unlogged, CancellationToken cancellation) =>
        await UnloggedData.ClosedAsync(session, cancellation) is { } closed ? $"{closed.Problem} {closed.Fix}"
            : await PreparedAsync(session, cancellation) ?? await unlogged.FindAsync(cancellation);

    private static async Task<string?> PreparedAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        await session.ScalarAsync<string>("SELECT gid FROM pg_prepared_xacts ORDER BY prepared LIMIT 1", cancellation) is { } gid
            ? $"The source has the prepared transaction {Quote.Literal(gid)}; commit it or roll it back, and cut over again."
            : null;

    /// <summary>Begins the transaction. Its lock holds back every login, and the sessions that exist are ended.</summary>
    private static async Task<string?> StopWritersAsync(PhysicalSource source, NpgsqlConnection session, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();

        // The lock also keeps the next agent out. If this agent vanishes, only the source's idle timeout can end the transaction.
        await session.ExecuteAsync(
            "SET lock_timeout = '200ms'; SET synchronous_commit = on; SET idle_in_transaction_session_timeout = '10s'", cancellation);
        while (!await TryLockAsync(session, cancellation))
        {
            if (clock.Elapsed > Timeout)
            {
                return "The source's catalog pg_database stays locked; end what locks it, and cut over again.";
            }

            await session.ExecuteAsync(EndCatalogReaders, cancellation);
        }

        while (true)
        {
            long logins = await session.ScalarAsync<long>(EndLogins, cancellation);
            await session.ExecuteAsync("SELECT pg_stat_clear_snapshot()", cancellation);
            if (logins + await session.ScalarAsync<long>(EndSessions, cancellation, source.Name) == 0)
            {
                return null;
            }

            if (clock.Elapsed > Timeout)
            {
                return "A session on the source does not end; look at its pg_stat_activity, and cut over again.";
            }

            await Task.Delay(5, cancellation);
        }
    }

    private static async Task<bool> TryLockAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        try
        {
            await session.ExecuteAsync("BEGIN; LOCK pg_database IN ACCESS EXCLUSIVE MODE", cancellation);
            return true;
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
        {
            await session.ExecuteAsync("ROLLBACK", cancellation);
            return false;
        }
    }
}
