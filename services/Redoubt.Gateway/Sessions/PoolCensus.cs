using Redoubt.Control.Resources;

namespace Redoubt.Gateway.Sessions;

/// <summary>Describes the pools of a route for the gateway's status. Use it only on the event loop.</summary>
internal static class PoolCensus
{
    private const string NotPooled = "it logged in while the server offered no pooling";

    public static void Add(PoolStatus status, string? branch, IEnumerable<Session> sessions)
    {
        foreach (var group in sessions.GroupBy(session => (session.Connector.Startup.Database, session.Connector.Startup.User)))
        {
            var pools = group.Select(session => session.Member?.Pool).OfType<Pooling.Pool>().Distinct().ToList();
            var pinned = group.Where(session => session.Member is not { PinnedSince: null }).ToList();
            status.Pools.Add(new PoolReport
            {
                Branch = branch,
                Database = group.Key.Database,
                Role = group.Key.User,
                Sessions = group.Count(),
                Backends = group.Count(session => session.Member is { IsCounted: true }),
                Busy = group.Count(session => session.Member is { IsCounted: true } && !session.IsIdle),
                Waiting = pools.Sum(pool => pool.Waiting),
                LongestWaitMs = pools.Select(pool => pool.LongestWaitMs).DefaultIfEmpty().Max(),
                Pinned = pinned.Count,
            });
            status.Pinned.AddRange(pinned.Select(session => new PinnedSession
            {
                ProcessId = session.ProcessId,
                Branch = branch,
                Database = group.Key.Database,
                Role = group.Key.User,
                Application = session.ApplicationName,
                Reason = (session.Member?.Obstacle ?? session.Obstacle)?.Reason ?? NotPooled,
                Since = (session.Member?.PinnedSince ?? session.LoggedInAt).UtcDateTime,
            }));
        }
    }
}
