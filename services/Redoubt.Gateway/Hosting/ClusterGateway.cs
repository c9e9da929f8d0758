using System.Diagnostics;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions;

namespace Redoubt.Gateway.Hosting;

/// <summary>One cluster's part of a gateway: its routes, logins, links and sessions. The sessions have a thread of their own.</summary>
internal sealed class ClusterGateway : IAsyncDisposable
{
    private static readonly TimeSpan PoolsTimeout = TimeSpan.FromMilliseconds(500);

    private readonly long _started = Stopwatch.GetTimestamp();
    private volatile bool _isStopping;

    public ClusterGateway(GatewayOptions options, GatewayMetrics metrics, ILogger logger)
    {
        Options = options;
        Metrics = metrics;
        Routes = new RouteTable(options.Volume, metrics);
        Sessions = new SessionHost(options, metrics, logger);
        Logins = new LoginServer(options, Routes, Sessions, metrics, logger);
        Links = new LinkServer(options, Routes, Sessions, metrics, logger);
        options.Tls?.Tell = logger.CertificateRefused;
        options.ServerTls?.Report = logger.CertificateRefused;
        metrics.Registry.AddBeforeCollectCallback(Collect);
        metrics.Registry.AddBeforeCollectCallback(CollectPoolsAsync);
    }

    public GatewayOptions Options { get; }

    public GatewayMetrics Metrics { get; }

    public RouteTable Routes { get; }

    public ISessions Sessions { get; }

    public LoginServer Logins { get; }

    public LinkServer Links { get; }

    /// <summary>Null at a shared gateway, whose branches have no ports of their own.</summary>
    public BranchPorts? Ports { get; set; }

    /// <summary>Becomes ready even without an agent, because only a client can ask for a released pod.</summary>
    public string State => _isStopping switch
    {
        true => ProcessStates.Stopping,
        _ when Links.HasLinked || Stopwatch.GetElapsedTime(_started) >= Options.StartTimeout => ProcessStates.Ready,
        _ => ProcessStates.Starting,
    };

    public GatewayReport Report() => Report(Routes.State);

    public async Task<GatewayReport> ReportWithPoolsAsync(CancellationToken cancellation)
    {
        var report = Report();
        return (await GetPoolsAsync(cancellation))?.AddTo(report) ?? report;
    }

    /// <summary>Applies a valid list of routes, and ends the sessions of the routes that it removes.</summary>
    /// <returns>False when the nonce is not the current one. A null nonce is always accepted.</returns>
    public bool TakeRoutes(RouteList list, string hash, string? nonce)
    {
        if (Routes.Replace(list, hash, nonce) is not { } removed)
        {
            return false;
        }

        foreach (var route in removed)
        {
            Sessions.PrimaryChanged(route);
        }

        return true;
    }

    public void ReportStopping() => _isStopping = true;

    public async Task StopAsync(TimeSpan timeout)
    {
        await Logins.EndAsync();
        await Sessions.StopAsync(timeout);
    }

    public async ValueTask DisposeAsync()
    {
        Ports?.Dispose();
        await Logins.EndAsync();
        await Links.EndAsync();
        await Sessions.DisposeAsync();
    }

    private GatewayReport Report(RoutesState routes) => new()
    {
        Name = Options.Name,
        State = State,
        Message = State == ProcessStates.Starting ? "no agent has linked yet" : Options.ServerTls?.Problem ?? Options.Tls?.Problem ?? "",
        Sessions = Sessions.Count,
        Primary = Routes.Cluster.Primary?.State.Name,
        Wanted = routes.Wanted,
        RoutesHash = routes.Hash,
        RoutesNonce = routes.Nonce,
        Version = routes.Version,
        Reads = Routes.Cluster.Primary?.State.Reads is null or GatewayReads.Primary ? null : new ReadsReport
        {
            Mode = Routes.Cluster.Primary?.State.Reads.ToString(),
            Replicas = ServingReplicas(),
            OnReplicas = (long)Metrics.ReadsOnReplicas.Value,
            OnPrimary = (long)Metrics.ReadsOnPrimary.Value,
            Reasons = Metrics.ReadFallbacks.GetAllLabelValues()
                .ToDictionary(labels => labels[0], labels => (long)Metrics.ReadFallbacks.WithLabels(labels).Value),
        },
    };

    private string[] ServingReplicas() =>
        [.. Routes.Cluster.Replicas.All.Where(r => r.Serves(Routes.Cluster.Primary)).Select(r => r.Name).Order(StringComparer.Ordinal)];

    // Returns null if the sessions' thread does not answer in time, so that status and metrics work even when that thread is stuck.
    private async Task<PoolStatus?> GetPoolsAsync(CancellationToken cancellation)
    {
        Task<PoolStatus> pools = Sessions.GetPoolsAsync();
        await ((Task)pools).WaitAsync(PoolsTimeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pools.IsCompleted ? await pools : null;
    }

    private async Task CollectPoolsAsync(CancellationToken cancellation)
    {
        if (await GetPoolsAsync(cancellation) is { Pools: var pools })
        {
            Metrics.PoolBackends.WithLabels("busy").Set(pools.Sum(pool => pool.Busy));
            Metrics.PoolBackends.WithLabels("idle").Set(pools.Sum(pool => pool.Backends - pool.Busy));
            Metrics.PoolPinned.Set(pools.Sum(pool => pool.Pinned));
            Metrics.PoolWaiting.Set(pools.Sum(pool => pool.Waiting));
            Metrics.PoolLongestWait.Set(pools.Select(pool => pool.LongestWaitMs).DefaultIfEmpty().Max() / 1000.0);
        }
    }

    private void Collect()
    {
        Metrics.Sessions.Set(Sessions.Count);
        Metrics.Waiting.Set(Routes.Cluster.Waiting + Routes.Branches.Sum(route => route.Waiting));
        Metrics.ReadReplicas.Set(ServingReplicas().Length);
        Metrics.Branches.Set(Routes.Branches.Count);
        if (Options.ServerTls is { } server)
        {
            Metrics.CertificateExpiry.WithLabels("server").Set(server.Current.NotAfter.ToUnixTimeSeconds());
        }

        if (Options.Tls is { } link)
        {
            Metrics.CertificateExpiry.WithLabels("link").Set(link.Current.NotAfter.ToUnixTimeSeconds());
        }
    }
}
