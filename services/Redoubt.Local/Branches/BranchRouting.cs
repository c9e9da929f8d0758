using System.Diagnostics;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Branches;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>Keeps the gateway's list of branches current, and starts a branch's compute when a client waits for it there.</summary>
internal sealed class BranchRouting(BranchHost host, BranchCatalog catalog, BranchComputes computes) : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>How long a gateway gets to listen and to accept the list.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(5);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly Lock _gate = new();
    private readonly ChangeSignal _heard = new();
    private volatile GatewayRoutes? _routes;
    private int? _pid;

    /// <summary>The branches' ports, by volume. A port changes only between two runs of the cluster.</summary>
    private Dictionary<string, int?> _ports = [];

    /// <summary>Waits until the gateway has the list, also while it is starting.</summary>
    /// <returns>Why the gateway lacks the list; null if it has the list, or there is nothing to send.</returns>
    public async Task<string?> SendAsync(CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); catalog.IsKnown && host.Cluster.Gateway.Process is { } gateway;)
        {
            var heard = _heard.Next;
            var routes = Track(gateway, await StatusReader.IsListeningAsync(gateway));
            if (routes is { IsCurrent: true })
            {
                return null;
            }

            string? problem = routes is not null ? routes.Problem?.TrimEnd('.').Insert(0, "the gateway lacks the list of branches: ")
                : $"the gateway is {(gateway.State == ManagedProcess.Running ? ProcessStates.Starting : gateway.State)}";
            if (problem is not null && (clock.Elapsed > RetryTime || !await gateway.IsKeptAliveAsync()))
            {
                return problem;
            }

            await await Task.WhenAny(heard, Task.Delay(PollInterval, cancellation));
        }

        _ = Track(null, listens: false);
        return null;
    }

    /// <summary>Starts the computes that clients wait for. Call it after a local change too: a compute may have just ended.</summary>
    public void StartWanted()
    {
        foreach (var branch in _routes?.Wanted.Select(catalog.Find).OfType<Branch>() ?? [])
        {
            _ = computes.Start(branch);
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Sends the current routes by one long poll per gateway process, so a restarted gateway never counts as informed.</summary>
    private GatewayRoutes? Track(ManagedProcess? gateway, bool listens)
    {
        lock (_gate)
        {
            int? pid = gateway?.Pid;
            if (pid != _pid)
            {
                _routes?.Want(null);
                _routes = null;
                _pid = pid;
            }

            if (pid is null || (_routes is null && !listens))
            {
                return null;
            }

            var live = catalog.Live;
            _ports = live.ToDictionary(b => b.Volume, b => _ports.GetValueOrDefault(b.Volume) ?? PortOf(b));
            var list = new RouteSet(
                live.Select(b => new BranchRoute(b.Name, b.Volume) { Refusal = RefusalOf(b), Port = _ports[b.Volume] }));
            if (_routes is null)
            {
                // The timeout allows for a slow gateway: without the list it would refuse the URI that a command is about to print.
                var routes = _routes = new GatewayRoutes(_http, $"http://{gateway!.Is.Http}", host.Spec.WithoutTls ? null : Sign, list)
                {
                    Timeout = TimeSpan.FromSeconds(20),
                    WaitSeconds = 120,
                };
                routes.Heard += _ =>
                {
                    _heard.Raise();
                    StartWanted();
                };
                _ = Task.Run(() => routes.RunAsync(TimeProvider.System, host.Stopping));
            }

            _routes.Want(list);
            return _routes;
        }
    }

    private int? PortOf(Branch branch) => host.Folder.TryRead(branch.Volume) is { Port: > 0 } record ? record.Port : null;

    private byte[] Sign(byte[] message)
    {
        using var authority = CertificateAuthority.Load(
            File.ReadAllText(host.Paths.AuthorityCertificate), File.ReadAllText(host.Paths.AuthorityKey));
        return authority.Sign(message);
    }

    private string? RefusalOf(Branch branch) => catalog.DetachedInto(branch.Volume) switch
    {
        { } cluster => $"it is being detached into the cluster {cluster}",
        _ when catalog.IsUndecided(branch.Name) => BranchCatalog.OpenReset,
        _ => computes.Of(branch.Volume)?.Refusal,
    };
}
