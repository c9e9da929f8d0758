using System.Collections.Concurrent;

namespace Redoubt.Gateway.Routing;

/// <summary>The cluster's route, and every other route that an agent has linked for.</summary>
internal sealed class RouteTable
{
    private readonly ConcurrentDictionary<string, Route> _routes = new(StringComparer.Ordinal);
    private readonly GatewayMetrics _metrics;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public RouteTable(GatewayMetrics metrics)
    {
        _metrics = metrics;
        Cluster = GetOrAdd("");
    }

    public Route Cluster { get; }

    public IEnumerable<Route> All => _routes.Values;

    /// <summary>Names of the routes for which a client waits and no agent is linked.</summary>
    public IReadOnlyList<string> Wanted =>
        [.. All.Where(route => route.IsWanted).Select(route => route.Name).Order(StringComparer.Ordinal)];

    public Route? Find(string name) => _routes.GetValueOrDefault(name);

    public Route GetOrAdd(string name) => _routes.GetOrAdd(name, key => new Route(key, _metrics, Signal));

    /// <summary>Completes when <see cref="Wanted"/> is not empty.</summary>
    public async Task WhenWantedAsync(CancellationToken cancellation)
    {
        for (var changed = Volatile.Read(ref _changed); Wanted.Count == 0; changed = Volatile.Read(ref _changed))
        {
            await changed.Task.WaitAsync(cancellation);
        }
    }

    private void Signal() =>
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
