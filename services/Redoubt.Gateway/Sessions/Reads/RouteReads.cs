using Redoubt.Control.Gateway;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions.Pooling;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>The replicas that a route's reads can go to (docs/internals/replica-reads.md). On the loop only.</summary>
internal sealed class RouteReads(PoolResources shared, Route route, GatewayMetrics metrics)
{
    private const int RefusalLastsMs = 10_000;

    private readonly List<ReplicaPool> _pools = [];
    private (int Shape, long Until)[]? _refused;
    private int _turn;
    private AgentLink? _link;

    public GatewayReads Mode => route.Primary?.State.Reads ?? GatewayReads.Primary;

    /// <summary>Whether requests may go to a replica now.</summary>
    public bool IsOn => _pools.Count > 0 && route.IsReady && Mode != GatewayReads.Primary;

    public Floors Floors { get; } = new(shared.Loop, route, metrics);

    public GatewayMetrics Metrics => metrics;

    /// <summary>Adds and closes pools to match <see cref="Route.Replicas"/>.</summary>
    public void Update()
    {
        var linked = route.Replicas.All;
        var gone = _pools.FindAll(pool => !linked.Contains(pool.Replica));
        _pools.RemoveAll(gone.Contains);
        _pools.AddRange([.. linked.Except(_pools.Select(pool => pool.Replica)).Select(replica => new ReplicaPool(shared, route, replica))]);
        gone.ForEach(pool => pool.Close());
    }

    /// <summary>
    /// Forces new logins after a change of link: without one the sessions were not listed, so a lock-out may have missed them.
    /// </summary>
    public void PrimaryChanged()
    {
        while (_link != route.Primary?.Link && _pools.Exists(pool => pool.CloseOneIdle()))
        {
            // The condition closes one backend in each round.
        }

        _link = route.Primary?.Link;
    }

    public void CountOnPrimary(int reads, string reason)
    {
        metrics.ReadsOnPrimary.Inc(reads);
        metrics.ReadFallbacks.WithLabels(reason).Inc(reads);
    }

    /// <summary>Returns the preferred replica if it takes reads, and otherwise the least busy one that does; null without one.</summary>
    public ReplicaPool? Choose(ReplicaPool? preferred)
    {
        if (preferred is { TakesReads: true })
        {
            return preferred;
        }

        ReplicaPool? chosen = null;
        _turn = (_turn + 1) % Math.Max(1, _pools.Count);
        for (int i = 0; i < _pools.Count; i++)
        {
            var pool = _pools[(_turn + i) % _pools.Count];
            chosen = pool.TakesReads && (chosen is null || pool.Busy < chosen.Busy) ? pool : chosen;
        }

        return chosen;
    }

    /// <summary>Whether a replica has lately refused a request of that shape, so that another try would only cost time.</summary>
    public bool WasRefused(int shape) =>
        _refused?[(uint)shape % _refused.Length] is { } entry && entry.Shape == shape && shared.Loop.Now < entry.Until;

    public void NoteRefused(int shape)
    {
        _refused ??= new (int, long)[4096];
        _refused[(uint)shape % _refused.Length] = (shape, shared.Loop.Now + RefusalLastsMs);
    }
}
