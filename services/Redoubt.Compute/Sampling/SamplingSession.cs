using System.Globalization;
using System.Text;
using Npgsql;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Sampling;

/// <summary>The sampler's connection and its SQL. pgshim hides this session from <c>pg_stat_activity</c>.</summary>
/// <remarks>It is a WAL sender that streams nothing, like <see cref="KeptSession"/>, or else an ordinary session.</remarks>
internal sealed class SamplingSession(SimpleSession connection) : IDisposable
{
    /// <summary>The slots of each kind that stay free for others. The count of connections includes background processes.</summary>
    public const int SpareWalSenders = 3, SpareConnections = 10;

    private const string Setup = $"""
        SET redoubt.unlisted = on; SET log_min_messages = panic; SET plan_cache_mode = force_generic_plan;
        PREPARE sessions(int[]) AS SELECT {SessionRow.Columns} FROM pg_stat_get_activity(NULL)
          WHERE CASE WHEN $1 IS NOT NULL THEN pid = ANY ($1)
                     ELSE pid <> pg_backend_pid() AND wait_event_type IS DISTINCT FROM 'Activity'
                          AND (wait_event IS DISTINCT FROM 'ClientRead' OR state = 'active') END;
        PREPARE blockers(int[]) AS SELECT pid, array_to_string(pg_blocking_pids(pid), ' ') FROM unnest($1) pid;
        SELECT pg_backend_pid();
        """;

    private const string Databases = "SELECT oid, datname, encoding FROM pg_database";

    /// <summary>DROP, RENAME and the use as a template lock a database, and then wait five seconds for its sessions to end.</summary>
    private const string Wanted = """
        SELECT FROM pg_locks WHERE locktype = 'object' AND classid = 'pg_database'::regclass
           AND objid = (SELECT oid FROM pg_database WHERE datname = current_database()) AND mode IN ('ShareLock', 'AccessExclusiveLock')
        """;

    /// <summary>The number of transactions that this session has run.</summary>
    public long Commits { get; private set; }

    /// <summary>Logs in; see <see cref="KeptSession.IsFailure"/>.</summary>
    public static async Task<SamplingSession> OpenAsync(ServerFiles files, AgentLogin login, bool isWalSender, CancellationToken stop)
    {
        SimpleSession session;
        try
        {
            session = await SimpleSession.OpenAsync(files, login, isWalSender, stop).ConfigureAwait(false);
        }
        catch (Npgsql.PostgresException e) when (!e.IsTransient || e.SqlState == PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            // The superuser or the database may have been renamed. A login through AgentLogin finds their current names.
            await (await login.OpenAsync(stop).ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
            session = await SimpleSession.OpenAsync(files, login, isWalSender, stop).ConfigureAwait(false);
        }

        try
        {
            session.TextEncoding = Encoding.Latin1;
            var (users, limit, spare) = isWalSender ? ("pg_stat_get_wal_senders", "max_wal_senders", SpareWalSenders)
                : ("pg_stat_get_backend_idset", "max_connections", SpareConnections);
            string prepare = string.Create(CultureInfo.InvariantCulture, $"""
                PREPARE server AS
                  SELECT count(*) + {spare} <= current_setting('{limit}')::int, current_setting('compute_query_id') = 'off' FROM {users}()
                """);
            var results = await session.QueryAsync(Setup + prepare, stop).ConfigureAwait(false);
            files.OwnSessions.UnlistedPid = int.Parse(results[0][0][0]!, CultureInfo.InvariantCulture);
            return new SamplingSession(session);
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    /// <summary>The processes that are not idle, and whether the session may keep its slot.</summary>
    public async Task<(List<SessionRow> Rows, bool HasRoom, bool LacksQueryIds)> SampleAsync(CancellationToken stop)
    {
        var results = await QueryAsync("EXECUTE sessions(NULL); EXECUTE server", stop).ConfigureAwait(false);
        return (results[0].ConvertAll(row => new SessionRow(row)), results[1][0][0] == "t", results[1][0][1] == "t");
    }

    /// <summary>Reads the given processes, including idle ones.</summary>
    public async Task<List<SessionRow>> FindAsync(IEnumerable<int> pids, CancellationToken stop) =>
        (await ExecuteAsync("sessions", pids, stop).ConfigureAwait(false)).ConvertAll(row => new SessionRow(row));

    /// <summary><c>pg_blocking_pids</c> of each process.</summary>
    public async Task<List<(int Pid, int[] Blockers)>> BlockersAsync(IEnumerable<int> pids, CancellationToken stop) =>
        (await ExecuteAsync("blockers", pids, stop).ConfigureAwait(false))
            .ConvertAll(row => (Pid(row[0]!), Array.ConvertAll(row[1]!.Split(' ', StringSplitOptions.RemoveEmptyEntries), Pid)));

    public async Task<Dictionary<string, (string Name, uint Encoding)>> DatabasesAsync(CancellationToken stop) =>
        (await QueryAsync(Databases, stop).ConfigureAwait(false))[0]
            .ToDictionary(row => row[0]!, row => (row[1]!, uint.Parse(row[2]!, CultureInfo.InvariantCulture)));

    /// <summary>Whether a command is waiting for all sessions in this session's database to end.</summary>
    public async Task<bool> IsInTheWayAsync(CancellationToken stop) =>
        (await QueryAsync(Wanted, stop).ConfigureAwait(false))[0].Count > 0;

    /// <summary>Runs statements as one transaction; see <see cref="SimpleSession.QueryAsync"/>.</summary>
    public Task<List<List<string?[]>>> QueryAsync(string sql, CancellationToken stop)
    {
        Commits++;
        return connection.QueryAsync(sql, stop);
    }

    public void Dispose() => connection.Dispose();

    private static int Pid(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private async Task<List<string?[]>> ExecuteAsync(string name, IEnumerable<int> pids, CancellationToken stop) =>
        (await QueryAsync($"EXECUTE {name}('{{{string.Join(',', pids)}}}')", stop).ConfigureAwait(false))[0];
}
