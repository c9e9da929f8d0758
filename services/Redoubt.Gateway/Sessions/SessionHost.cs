using Redoubt.Control.Gateway;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>All sessions of the gateway. It hands each call over to their <see cref="EventLoop"/>.</summary>
internal sealed class SessionHost(GatewayOptions options, GatewayMetrics metrics, ILogger logger) : ISessions
{
    private const int StopPollMs = 10;

    private readonly Dictionary<Route, RouteSessions> _routes = [];
    private readonly Dictionary<CancelKey, Session> _byKey = [];
    private readonly HashSet<Session> _sessions = [];
    private readonly LogLimit _logLimit = new();
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public EventLoop Loop { get; } = new();

    public PoolResources PoolResources => field ??= new(Loop, options, metrics);

    public GatewayOptions Options => options;

    public GatewayMetrics Metrics => metrics;

    public ILogger Logger => logger;

    public bool IsStopping { get; private set; }

    public void Adopt(LoggedInClient client, Backend backend)
    {
        Interlocked.Increment(ref _count);
        Loop.Post(() =>
        {
            var group = Of(client.Connector.Route);
            var session = new Session(group, client);
            _sessions.Add(session);
            _byKey[client.Key] = session;
            group.Add(session);
            try
            {
                session.Start(backend);
                session.CheckPrimary();
                group.EndIfClosed();
            }
            catch (Exception e)
            {
                session.OnFault(e);
            }
        });
    }

    public void PrimaryChanged(Route route) => Loop.Post(() =>
    {
        var group = Of(route);
        if (group.EndIfClosed())
        {
            _routes.Remove(route);
        }

        group.PrimaryChanged();
    });

    public void ReplicasChanged(Route route) => Loop.Post(() => Of(route).Reads.Update());

    public Task<ActivityAnswer> GetActivityAsync(Route route, ActivityQuery query) =>
        Loop.RunAsync(() => Task.FromResult(Of(route).GetActivity(query)));

    public Task<int> DrainAsync(Route route, DrainRequest request, CancellationToken cancellation) =>
        Loop.RunAsync(() => Of(route).DrainAsync(request, cancellation));

    public Task<bool> CancelAsync(CancelKey key) => Loop.RunAsync(async () =>
    {
        if (!_byKey.TryGetValue(key, out var session))
        {
            return false;
        }

        await session.CancelAsync();
        return true;
    });

    public Task<SignalAnswer> SignalAsync(Route route, SignalRequest request) => Loop.RunAsync(() => Of(route).SignalAsync(request));

    public Task<bool> MakeRoomAsync(Route route, CancellationToken cancellation) =>
        Loop.RunAsync(() => Of(route).MakeRoomAsync(cancellation));

    public Task<bool> ShedAsync(BackendConnector wanting, string? role, string? database, CancellationToken cancellation) =>
        Loop.RunAsync(() => Of(wanting.Route).ShedAsync(wanting, role, database, cancellation));

    public Task<PoolStatus> GetPoolsAsync() => Loop.RunAsync(() =>
    {
        var pooling = _routes.Values.Where(group => group.Pools.IsOn).ToList();
        var status = new PoolStatus(pooling.Count > 0, [], []);
        pooling.ForEach(group => group.DescribePools(status));
        return Task.FromResult(status);
    });

    public Task StopAsync(TimeSpan timeout) => Loop.RunAsync(async () =>
    {
        IsStopping = true;
        long deadline = Loop.Now + (long)timeout.TotalMilliseconds;
        _sessions.ToList().ForEach(session => session.Advance());
        while (_sessions.Count > 0 && Loop.Now < deadline)
        {
            await Task.Delay(StopPollMs);
        }

        _sessions.ToList().ForEach(session => session.Expel());
        return true;
    });

    public ValueTask DisposeAsync()
    {
        Loop.Post(() => _sessions.ToList().ForEach(session => session.Dispose()));
        Loop.Dispose();
        return ValueTask.CompletedTask;
    }

    public void Remove(Session session)
    {
        _sessions.Remove(session);
        _byKey.Remove(session.Key);
        Interlocked.Decrement(ref _count);
    }

    public void NoteEnded(string reason)
    {
        metrics.Moves.WithLabels("ended").Inc();
        if (_logLimit.Allows())
        {
            logger.SessionCannotMove(reason);
        }
    }

    private RouteSessions Of(Route route)
    {
        if (!_routes.TryGetValue(route, out var group))
        {
            group = new RouteSessions(this, route);

            // A late call for a closed route must not keep it in memory.
            if (route.ClosedBecause is null)
            {
                _routes[route] = group;
            }
        }

        return group;
    }
}
