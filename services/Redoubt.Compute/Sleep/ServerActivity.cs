using System.Globalization;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Health;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Sleep;

/// <summary>Finds out who uses one run of PostgreSQL, apart from the agent and the gateways.</summary>
internal sealed class ServerActivity(KeptSession session, OwnSessions own)
{
    /// <summary>The reason that is given for an autovacuum worker. It delays the sleep, but does not restart the idle time.</summary>
    public const string Autovacuum = "autovacuum is running";

    // Only the agent and its machine's administrator reach the socket; a client over TCP cannot pass for the agent.
    private const string Query = $"""
        SELECT pid, backend_type, xact_start IS NOT NULL, coalesce(usename, ''), coalesce(host(client_addr), 'the local socket'),
               client_port = -1 AND application_name IN ('{AgentLogin.ApplicationName}', 'redoubt replicas')
          FROM pg_stat_activity;
        SELECT subname FROM pg_subscription WHERE subenabled ORDER BY 1 LIMIT 1;
        SELECT sum(sessions), md5(string_agg(concat(datid, ' ', extract(epoch FROM stats_reset)), ',' ORDER BY datid)) FROM pg_stat_database
        """;

    private HashSet<int> _processes = [];
    private long _sessions;
    private string? _statistics;

    /// <summary>Whether a session that is not the agent's began between the last two looks. True after the first.</summary>
    public bool HadSessions { get; private set; }

    public bool IsFirstLook { get; private set; }

    /// <summary>What keeps PostgreSQL awake now; null: nothing.</summary>
    /// <param name="ofGateways">The PIDs of the gateways' backends, which do not count.</param>
    public async Task<string?> LookAsync(IReadOnlySet<int> ofGateways, CancellationToken cancellation)
    {
        var results = await session.QueryAsync(Query, cancellation).ConfigureAwait(false);

        // A lower bound, as a session is counted late. The sum begins anew when statistics are reset or a database goes.
        long sessions = long.Parse(results[2][0][0]!, CultureInfo.InvariantCulture) - own.Count;
        IsFirstLook = _statistics is null;
        HadSessions = sessions > _sessions || results[2][0][1] != _statistics;
        if (HadSessions)
        {
            _sessions = sessions;
            _statistics = results[2][0][1];
        }

        _processes = [.. results[0].Select(Pid), own.UnlistedPid];
        return results[0].Where(row => row[5] != "t" && !ofGateways.Contains(Pid(row))).Select(Describe)
            .Concat(results[1].Select(row => $"subscription {UserText.Quote(row[0]!)} is enabled"))
            .OfType<string>().OrderBy(reason => reason == Autovacuum).FirstOrDefault();
    }

    /// <summary>Whether the postmaster has a child that the last look did not show: a connection that is not authenticated yet.</summary>
    public bool HasUnseenChild(int postmaster) => ProcessSample.ChildrenOf(postmaster).Any(pid => !_processes.Contains(pid)
        && ProcessSample.TitleOf(pid)?.TrimEnd('\0', ' ') is { Length: > 0 } title
        && !title.EndsWith(": logger", StringComparison.Ordinal));

    private static int Pid(string?[] row) => int.Parse(row[0]!, CultureInfo.InvariantCulture);

    private static string? Describe(string?[] row) => row[1] switch
    {
        "client backend" => $"role {UserText.Quote(row[3]!)} has a direct session from {row[4]}",
        "walsender" => $"role {UserText.Quote(row[3]!)} has a replication connection from {row[4]}",
        "autovacuum worker" => Autovacuum,
        "autovacuum launcher" or "logical replication launcher" or "parallel worker" => null,
        var type => row[2] == "t" ? $"background worker {UserText.Quote(type ?? "")} is in a transaction" : null,
    };
}
