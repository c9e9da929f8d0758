using Redoubt.Control.Gateway;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions.State;
using Redoubt.Gateway.Startup;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>The pools of one route, their limits, and the timer of their queues. On the loop only.</summary>
/// <param name="route">Its primary's agent reports the limits.</param>
/// <param name="checkOverdue">Makes each session with a backend check whether its turn is over.</param>
internal sealed class RoutePools(PoolResources shared, Route route, Action checkOverdue)
{
    private const int TickMs = 50;

    private readonly Dictionary<PoolKey, Pool> _pools = [];
    private PoolPolicy? _policy = route.Primary?.State.Pool;
    private long _notReadyAt;
    private bool _isWatching;

    public PoolResources Shared => shared;

    /// <summary>Whether pooling is on, according to the last primary.</summary>
    public bool IsOn => _policy is not null;

    /// <summary>When pooling has been turned off, every pooled session that needs a backend gets one.</summary>
    public int Size => _policy?.Size ?? int.MaxValue;

    /// <summary>False while sessions report their state only for reads on replicas. None then gets another's backend.</summary>
    public bool SharesBackends { get => field |= IsOn; }

    public int QueueLength => _policy?.QueueLength ?? int.MaxValue;

    /// <summary>No backend changes hands during a drain.</summary>
    public bool IsDraining { get; set; }

    /// <summary>Sessions in the queues, and backends that are being opened for them.</summary>
    public int Pending => _pools.Values.Sum(pool => Math.Max(pool.Waiting, pool.Opening));

    /// <summary>Takes in a session whose first backend has a <see cref="Backend.Report"/>.</summary>
    public PoolMember Join(IPooledSession session, Backend first, Obstacle? permanentObstacle)
    {
        var backend = new PooledBackend(shared.Loop, first, session.Connector.Startup, session);
        var image = new SessionImage(backend.ProcessId, backend.Identity, shared.Catalog);
        backend.InitializeImage(image);
        var member = new PoolMember(session, image, Of(backend.Key), permanentObstacle);
        member.Pool.Join(member, backend);

        // The backends that this session opens later may serve another session first, so they must not take this session's process ID.
        session.Connector.Startup.Id = SessionId.New;
        return member;
    }

    public Pool Of(PoolKey key) => _pools.GetValueOrDefault(key) ?? (_pools[key] = new Pool(this, key));

    public void Remove(Pool pool) => _pools.Remove(pool.Key);

    public void PrimaryChanged()
    {
        _policy = route.Primary is { } primary ? primary.State.Pool : _policy;
        _pools.Values.ToList().ForEach(pool => pool.Serve());
    }

    /// <summary>Starts the timer that expires and serves the queues. It stops when they are empty.</summary>
    public void Watch()
    {
        if (!_isWatching)
        {
            _isWatching = true;
            shared.Loop.Post(() => _ = WatchAsync());
        }
    }

    private async Task WatchAsync()
    {
        do
        {
            await Task.Delay(TickMs);
            long now = shared.Loop.Now, limit = _policy?.QueueTimeoutMs ?? shared.WaitTimeoutMs;

            // A wake or a switchover has its own timeout, which ends the sessions that open backends. The others must not wait for ever.
            _notReadyAt = route.IsReady ? _notReadyAt : now;
            bool wasUnready = now - _notReadyAt < limit;
            limit += wasUnready ? shared.WaitTimeoutMs : 0;
            foreach (var pool in _pools.Values.Where(pool => pool.Waiting > 0).ToList())
            {
                pool.Expire(now - limit, limit);
                pool.Serve();
            }

            if (_pools.Values.Any(pool => pool.LongestWaitMs >= TickMs))
            {
                checkOverdue();
            }
        }
        while (_pools.Values.Any(pool => pool.Waiting > 0));
        _isWatching = false;
    }
}
