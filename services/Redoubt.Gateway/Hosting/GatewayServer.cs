using System.Net;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>A running gateway. It listens on the ports for clients and agents, and hands each connection to its cluster.</summary>
internal sealed class GatewayServer : IAsyncDisposable
{
    private readonly GatewayOptions _options;
    private readonly IClusters _clusters;
    private readonly ILogger _logger;
    private readonly Listener _clientPort;
    private readonly Listener _linkPort;
    private readonly Listener? _branchPort;
    private volatile bool _isStopping;

    /// <exception cref="IOException">A port is not available.</exception>
    public GatewayServer(GatewayOptions options, IClusters clusters, GatewayMetrics metrics, ILogger logger)
    {
        (_options, _clusters, _logger) = (options, clusters, logger);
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

        var clients = new ClientServer(options, clusters, metrics, logger);
        _ = _clientPort.RunAsync(socket => clients.ServeAsync(socket, isForBranch: false));
        _ = _branchPort?.RunAsync(socket => clients.ServeAsync(socket, isForBranch: true));
        if (clusters is SingleCluster)
        {
            clusters.All.Single().Ports =
                new BranchPorts(options.Listen.Address, (socket, branch) => clients.ServeAsync(socket, isForBranch: true, branch), logger);
        }

        _ = _linkPort.RunAsync(new LinkAcceptor(options, clusters, logger).ServeAsync);
        logger.Listening(ClientAddress, LinkAddress);
    }

    public IPEndPoint ClientAddress => _clientPort.Address;

    public IPEndPoint? BranchAddress => _branchPort?.Address;

    public IPEndPoint LinkAddress => _linkPort.Address;

    public string State => _isStopping switch
    {
        true => ProcessStates.Stopping,
        _ when _clusters.IsReady => ProcessStates.Ready,
        _ => ProcessStates.Starting,
    };

    /// <summary>Reports not ready, accepts logins until load balancers have noticed, and then ends the sessions.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        _clusters.All.ToList().ForEach(cluster => cluster.ReportStopping());
        _logger.Stopping(_clusters.All.Sum(cluster => cluster.Sessions.Count));
        await Task.Delay(_options.StopDelay);
        await Task.WhenAll(_clusters.All.Select(cluster => cluster.StopAsync(_options.StopTimeout)));
    }

    public async ValueTask DisposeAsync()
    {
        _clientPort.Dispose();
        _branchPort?.Dispose();
        _linkPort.Dispose();
        await Task.WhenAll(_clusters.All.Select(cluster => cluster.DisposeAsync().AsTask()));
    }
}
