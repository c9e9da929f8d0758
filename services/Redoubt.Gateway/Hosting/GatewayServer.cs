using System.Diagnostics;
using System.Net;
using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Sessions;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>A running gateway: the ports for clients and agents, its routes and its sessions.</summary>
internal sealed class GatewayServer : IAsyncDisposable
{
    /// <summary>How long a stop waits for the last logins to get their error.</summary>
    private static readonly TimeSpan RefusalsTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan PoolsTimeout = TimeSpan.FromMilliseconds(500);

    private readonly GatewayOptions _options;
    private readonly GatewayMetrics _metrics;
    private readonly ILogger _logger;
    private readonly Listener _clientPort;
    private readonly Listener _linkPort;
    private readonly Listener? _branchPort;
    private readonly ClientServer _clients;
    private readonly LinkServer _links;
    private readonly CancellationTokenSource _refusing = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly long _started = Stopwatch.GetTimestamp();
    private volatile bool _isStopping;

    /// <summary>Starts to listen.</summary>
    /// <exception cref="IOException">A port is not available.</exception>
    public GatewayServer(GatewayOptions options, GatewayMetrics metrics, ILogger logger)
    {
        (_options, _metrics, _logger) = (options, metrics, logger);
        _clientPort = new Listener(options.Listen, Variables.Listen, logger);
        try
        {
            _branchPort = options.BranchListen is { } branches ? new Listener(branches, Variables.BranchListen, logger) : null;
            _linkPort = new Listener(options.LinkListen, Variables.LinkListen, logger);
        }
        catch (IOException)
        {
            _clientPort.Dispose();
            _branchPort?.Dispose();
            throw;
        }

        Routes = new RouteTable(options.Volume, metrics);
        Sessions = new SessionHost(options, metrics, logger);
        _clients = new ClientServer(options, Routes, Sessions, metrics, logger);
        _links = new LinkServer(options, Routes, Sessions, metrics, logger);
        options.Tls?.Tell = logger.CertificateRefused;
        options.ServerTls?.Report = logger.CertificateRefused;
        metrics.Registry.AddBeforeCollectCallback(() => Collect(metrics));
        metrics.Registry.AddBeforeCollectCallback(cancellation => CollectPoolsAsync(metrics, cancellation));
        var (refusing, closing) = (_refusing.Token, _closing.Token);
        _ = _clientPort.RunAsync(socket => _clients.ServeAsync(socket, isForBranch: false, refusing));
        _ = _branchPort?.RunAsync(socket => _clients.ServeAsync(socket, isForBranch: true, refusing));
        _ = _linkPort.RunAsync(socket => _links.ServeAsync(socket, closing));
        logger.Listening(ClientAddress, LinkAddress);
    }

    public IPEndPoint ClientAddress => _clientPort.Address;

    public IPEndPoint? BranchAddress => _branchPort?.Address;

    public IPEndPoint LinkAddress => _linkPort.Address;

    public RouteTable Routes { get; }

    public ISessions Sessions { get; }

    /// <summary>Clients between their startup packet and their session or their refusal.</summary>
    public int Logins => _clients.Logins;

    /// <summary>Without any agent it becomes ready too, since only a client can ask for a released pod.</summary>
    public string State => _isStopping ? ProcessStates.Stopping
        : _links.HasLinked || Stopwatch.GetElapsedTime(_started) >= _options.StartTimeout ? ProcessStates.Ready
        : ProcessStates.Starting;

    public GatewayReport Report() => Report(Routes.State);

    public async Task<GatewayReport> ReportWithPoolsAsync(CancellationToken cancellation)
    {
        var report = Report();
        return (await GetPoolsAsync(cancellation))?.AddTo(report) ?? report;
    }

    /// <summary>Puts a valid list in force, and ends the sessions of the routes that it removes.</summary>
    /// <returns>False when the nonce is not the current one; null stands for any.</returns>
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

    /// <summary>Reports not ready, accepts logins until load balancers have noticed, and then ends the sessions.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        _logger.Stopping(Sessions.Count);
        await Task.Delay(_options.StopDelay);
        await EndLoginsAsync();
        await Sessions.StopAsync(_options.StopTimeout);
    }

    public async ValueTask DisposeAsync()
    {
        _clientPort.Dispose();
        _branchPort?.Dispose();
        _linkPort.Dispose();
        await EndLoginsAsync();
        await _closing.CancelAsync();
        await Sessions.DisposeAsync();
    }

    private GatewayReport Report(RoutesState routes) => new()
    {
        Name = _options.Name,
        State = State,
        Message = State == ProcessStates.Starting ? "no agent has linked yet" : _options.ServerTls?.Problem ?? _options.Tls?.Problem ?? "",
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
            OnReplicas = (long)_metrics.ReadsOnReplicas.Value,
            OnPrimary = (long)_metrics.ReadsOnPrimary.Value,
            Reasons = _metrics.ReadFallbacks.GetAllLabelValues()
                .ToDictionary(labels => labels[0], labels => (long)_metrics.ReadFallbacks.WithLabels(labels).Value),
        },
    };

    private string[] ServingReplicas() =>
        [.. Routes.Cluster.Replicas.All.Where(r => r.Serves(Routes.Cluster.Primary)).Select(r => r.Name).Order(StringComparer.Ordinal)];

    private async Task EndLoginsAsync()
    {
        await _refusing.CancelAsync();
        for (var waited = Stopwatch.StartNew(); Logins > 0 && waited.Elapsed < RefusalsTimeout;)
        {
            await Task.Delay(5);
        }
    }

    // Status and metrics must answer also when the relay does not.
    private async Task<PoolStatus?> GetPoolsAsync(CancellationToken cancellation)
    {
        Task<PoolStatus> pools = Sessions.GetPoolsAsync();
        await ((Task)pools).WaitAsync(PoolsTimeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pools.IsCompleted ? await pools : null;
    }

    private async Task CollectPoolsAsync(GatewayMetrics metrics, CancellationToken cancellation)
    {
        if (await GetPoolsAsync(cancellation) is { Pools: var pools })
        {
            metrics.PoolBackends.WithLabels("busy").Set(pools.Sum(pool => pool.Busy));
            metrics.PoolBackends.WithLabels("idle").Set(pools.Sum(pool => pool.Backends - pool.Busy));
            metrics.PoolPinned.Set(pools.Sum(pool => pool.Pinned));
            metrics.PoolWaiting.Set(pools.Sum(pool => pool.Waiting));
            metrics.PoolLongestWait.Set(pools.Select(pool => pool.LongestWaitMs).DefaultIfEmpty().Max() / 1000.0);
        }
    }

    private void Collect(GatewayMetrics metrics)
    {
        metrics.Sessions.Set(Sessions.Count);
        metrics.Waiting.Set(Routes.Cluster.Waiting + Routes.Branches.Sum(route => route.Waiting));
        metrics.ReadReplicas.Set(ServingReplicas().Length);
        metrics.Branches.Set(Routes.Branches.Count);
        if (_options.ServerTls is { } server)
        {
            metrics.CertificateExpiry.WithLabels("server").Set(server.Current.NotAfter.ToUnixTimeSeconds());
        }

        if (_options.Tls is { } link)
        {
            metrics.CertificateExpiry.WithLabels("link").Set(link.Current.NotAfter.ToUnixTimeSeconds());
        }
    }
}
