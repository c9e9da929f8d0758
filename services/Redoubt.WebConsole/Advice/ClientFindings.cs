using System.Globalization;
using Redoubt.Control.Load;
using Redoubt.Control.Status;
using Redoubt.WebConsole.Model;

namespace Redoubt.WebConsole.Advice;

/// <summary>Reports clients that wait for a lock, a connection or a pool, or why that is not known.</summary>
internal static class ClientFindings
{
    private const int BlockedSeconds = 5, ContendedSeconds = 10, LongestQuery = 200;

    /// <summary>Twice the time after which an idle agent sends its samples.</summary>
    private static readonly TimeSpan StaleAfter = TimeSpan.FromSeconds(30);

    public static IEnumerable<Finding> Of(string name, ClusterView cluster, RecentLoad load)
    {
        var computes = cluster.Members.Where(m => m is { Role: ProcessRoles.Primary or ProcessRoles.Replica, State: ProcessStates.Ready })
            .Select(m => (m.Name, Sample: load.Report?.Latest?.FirstOrDefault(s => s.Instance == m.Name && IsFresh(s)))).ToList();
        var samples = computes.Select(compute => compute.Sample).OfType<LatestSample>().ToList();
        string[] unsampled = [.. computes.Where(compute => compute.Sample is null).Select(compute => compute.Name)];
        Finding?[] found = [.. samples.Select(Locks), .. samples.Select(Connections), Pool(cluster), Unknown(name, unsampled, load)];
        return found.OfType<Finding>();

        bool IsFresh(LatestSample sample) => load.Report?.To - sample.Time <= StaleAfter;
    }

    private static Finding? Locks(LatestSample sample)
    {
        string waiting = sample switch
        {
            { Waiting: 0 } => $"Sessions on {sample.Instance} wait for a lock again and again",
            { Active: 1 } => $"The only active session on {sample.Instance} waits for a lock",
            { Waiting: 1 } => $"1 of {sample.Active} active sessions on {sample.Instance} waits for a lock",
            _ => $"{sample.Waiting} of {sample.Active} active sessions on {sample.Instance} wait for a lock",
        };
        if (sample.Blocker is { } blocker && blocker.To - blocker.From >= TimeSpan.FromSeconds(BlockedSeconds))
        {
            long seconds = (long)(blocker.To - blocker.From).TotalSeconds;
            return new(Severity.Warning, $"{waiting}: {Who(blocker)} has blocked others for at least {seconds} s.", Remedy(blocker))
            {
                Sql = blocker is { Pid: not 0, State: not "" }
                    ? string.Create(CultureInfo.InvariantCulture, $"SELECT pg_terminate_backend({blocker.Pid});")
                    : null,
            };
        }

        return sample.ContendedSeconds < ContendedSeconds ? null : new(
            Severity.Warning,
            $"{waiting}, as most have for at least {sample.ContendedSeconds} s.",
            $"{(sample.Blocker is { } last ? $"The blocker changes; the last was {Who(last)}. " : "")}See who blocks whom:",
            "load");
    }

    private static bool IsPrepared(LockBlocker blocker) => blocker.State == "prepared transaction";

    private static string Who(LockBlocker blocker) => IsPrepared(blocker) ? "a prepared transaction"
        : $"{(blocker.Pid == 0 ? "a group of sessions" : $"PID {blocker.Pid}")} "
            + $"(user {blocker.User}, application {blocker.Application}{(blocker.State is "" ? "" : $", {blocker.State}")})";

    private static string Remedy(LockBlocker blocker)
    {
        string query = blocker.Query.Length > LongestQuery ? $"{blocker.Query[..LongestQuery]}…" : blocker.Query;
        return blocker switch
        {
            _ when IsPrepared(blocker) => "Find it in pg_prepared_xacts, and end it with COMMIT PREPARED or ROLLBACK PREPARED.",
            { State: "" } => "It is a process of PostgreSQL. On a replica, it replays a lock that a transaction holds on the primary.",
            { Pid: 0 } => $"The last statement was “{query}”.",
            _ => $"Its last statement was “{query}”. To end the session, run on that compute:",
        };
    }

    private static Finding? Connections(LatestSample sample)
    {
        const string Advice = "Close idle sessions, use the gateway's pool, or raise max_connections.";
        return (sample.Connections, sample.ConnectionLimit) switch
        {
            ({ } used, { } limit) when used >= limit =>
                new(Severity.Critical, $"{sample.Instance} refuses new clients: all {limit} unreserved connections are in use.", Advice),
            ({ } used, { } limit) when used * 10 >= limit * 9 =>
                new(Severity.Warning, $"{sample.Instance} is short of connections: {used} of {limit} are in use.", Advice),
            _ => null,
        };
    }

    private static Finding? Pool(ClusterView cluster) =>
        cluster.Pools.MaxBy(pool => pool.LongestWaitMs) is not { LongestWaitMs: >= BlockedSeconds * 1000 } slowest ? null : new(
            Severity.Warning,
            $"Clients have waited up to {slowest.LongestWaitMs / 1000} s for the pool of role {slowest.Role} in {slowest.Database}.",
            "End long transactions, or raise the pool's size. The status lists the pools:",
            "status");

    private static Finding? Unknown(string name, string[] unsampled, RecentLoad load)
    {
        var (reason, advice) = load switch
        {
            { Problem: { } problem } => ("its load history cannot be read", problem),
            { Report: null } => ("its load history has not answered yet", null),
            { Report.Warnings: var warnings } =>
                ($"there is no recent sample of {string.Join(", ", unsampled)}", warnings is [] ? null : string.Join(' ', warnings)),
        };
        return unsampled is [] ? null
            : new(Severity.Notice, $"{name} serves, but whether clients are blocked is not known: {reason}.", advice);
    }
}
