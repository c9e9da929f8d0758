using System.Globalization;
using Npgsql;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Values;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Compute.Sleep;

/// <summary>
/// Does autovacuum's work before a sleep. Autovacuum's launcher waits up to <c>autovacuum_naptime</c> after each start, so it would never
/// run in a database that is woken only briefly. Nothing changes during a sleep, so no work falls due then.
/// </summary>
/// <remarks>One instance lasts for all runs. A database is searched again, and a table processed again, only after a change.</remarks>
internal sealed class VacuumBeforeSleep(PgVersion version, ILogger logger)
{
    // A connection limit of -2 marks a database whose DROP was interrupted.
    private const string Databases = $"""
        SELECT d.oid, d.datname, d.datallowconn,
               concat_ws(' ', s.tup_inserted + s.tup_updated + s.tup_deleted, extract(epoch FROM s.stats_reset),
                         age(d.datfrozenxid) / {DueTables.AgeStep}, mxid_age(d.datminmxid) / {DueTables.AgeStep},
                         (SELECT md5(string_agg(setting, ' ' ORDER BY name)) FROM pg_settings WHERE name ~ '^autovacuum')),
               age(d.datfrozenxid) > current_setting('autovacuum_freeze_max_age')::int
                   OR mxid_age(d.datminmxid) > current_setting('autovacuum_multixact_freeze_max_age')::int,
               now() - pg_postmaster_start_time() < 2 * current_setting('autovacuum_naptime')::interval
          FROM pg_database d JOIN pg_stat_database s ON s.datid = d.oid WHERE d.datconnlimit <> -2
        """;

    private static readonly TimeSpan YieldPeriod = TimeSpan.FromMilliseconds(500);
    private readonly Dictionary<string, Database> _databases = [];

    /// <summary>A database that needs freezing and that only autovacuum can enter, as of the last search; null: none.</summary>
    /// <remarks>It counts for two of the launcher's rounds, since a slot or a prepared transaction may keep it old for ever.</remarks>
    public string? AwaitsAutovacuum { get; private set; }

    /// <summary>Searches the databases that have changed; true when tables are due.</summary>
    public async Task<bool> FindAsync(KeptSession session, AgentLogin login, CancellationToken cancellation)
    {
        var rows = (await session.QueryAsync(Databases, cancellation).ConfigureAwait(false))[0];
        AwaitsAutovacuum = rows.Find(row => row is [_, _, "f", _, "t", "t"])?[1];
        rows.RemoveAll(row => row[2] != "t");
        _databases.Keys.Except(rows.Select(row => row[0]!)).ToList().ForEach(oid => _databases.Remove(oid));
        foreach (var row in rows)
        {
            _databases.TryAdd(row[0]!, new Database());
            var database = _databases[row[0]!];
            database.Name = row[1]!;
            if (database.Searched != row[3] || database.Due.Count > 0)
            {
                await SearchAsync(database, login, cancellation).ConfigureAwait(false);
                database.Searched = row[3];
            }
        }

        return _databases.Values.Any(database => database.Due.Count > 0);
    }

    /// <summary>Processes what was found. Like autovacuum it gives way to whoever waits for one of its locks, and returns false.</summary>
    public async Task<bool> RunAsync(KeptSession session, AgentLogin login, CancellationToken cancellation)
    {
        foreach (var (oid, database) in _databases.Where(entry => entry.Value.Due.Count > 0))
        {
            await using var connection = await login.OpenInAsync(database.Name, cancellation).ConfigureAwait(false);
            using var yielding = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            string inTheWay = string.Create(CultureInfo.InvariantCulture, $"""
                SELECT FROM pg_locks
                 WHERE CASE WHEN NOT granted THEN {connection.ProcessID} = ANY (pg_blocking_pids(pid))
                       ELSE classid = 'pg_database'::regclass AND objid = {oid} AND mode IN ('ShareLock', 'AccessExclusiveLock') END
                """);
            var working = ProcessAsync(database, connection, yielding.Token);
            try
            {
                while (await Task.WhenAny(working, Task.Delay(YieldPeriod, cancellation)).ConfigureAwait(false) != working)
                {
                    if ((await session.QueryAsync(inTheWay, cancellation).ConfigureAwait(false))[0].Count > 0)
                    {
                        return false;
                    }
                }

                await working.ConfigureAwait(false);
            }
            finally
            {
                await yielding.CancelAsync().ConfigureAwait(false);
                await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        return true;
    }

    private async Task SearchAsync(Database database, AgentLogin login, CancellationToken cancellation)
    {
        database.Due.Clear();
        database.Searched = null;
        var found = new List<(string Statement, string Version)>();
        try
        {
            await using var connection = await login.OpenInAsync(database.Name, cancellation).ConfigureAwait(false);
            await using var command = new NpgsqlCommand($"SET jit = off; {DueTables.Query(version)}", connection);
            await using var rows = await command.ExecuteReaderAsync(cancellation).ConfigureAwait(false);
            while (await rows.ReadAsync(cancellation).ConfigureAwait(false))
            {
                string verb = !rows.GetBoolean(1) ? "ANALYZE (SKIP_LOCKED)"
                    : $"VACUUM (SKIP_LOCKED, PROCESS_TOAST false, PARALLEL 0, ANALYZE {(rows.GetBoolean(2) ? "true" : "false")})";
                found.Add(($"{verb} {rows.GetString(0)}", rows.GetString(3)));
            }
        }
        catch (Npgsql.PostgresException e) when (!e.IsTransient)
        {
            logger.VacuumFailed(UserText.Quote(database.Name), e.MessageText); // it must not keep the others awake
        }

        database.Done.IntersectWith(found.Select(table => table.Version));
        database.Due.AddRange(found.Where(table => !database.Done.Contains(table.Version)));
    }

    private async Task ProcessAsync(Database database, NpgsqlConnection connection, CancellationToken cancellation)
    {
        foreach (var (statement, tableVersion) in database.Due)
        {
            try
            {
                await connection.ExecuteAsync(statement, cancellation).ConfigureAwait(false);
            }
            catch (Npgsql.PostgresException e) when (e.InvariantSeverity == "ERROR")
            {
                logger.VacuumFailed(UserText.Quote(database.Name), e.MessageText);
            }

            database.Done.Add(tableVersion);
        }

        database.Due.Clear();
    }

    private sealed class Database
    {
        public string Name { get; set; } = "";

        /// <summary>The database's change text (see <see cref="Databases"/>) at its last search.</summary>
        public string? Searched { get; set; }

        public List<(string Statement, string Version)> Due { get; } = [];

        /// <summary>Tables that were processed and are still due, as when a slot keeps their dead rows.</summary>
        public HashSet<string> Done { get; } = [];
    }
}
