using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Redoubt.Processes;
using Redoubt.Storage.Hosting;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Pools;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage;

/// <summary>One whole storage process: a node, its tenants and its ports. Also hosted in process by tests.</summary>
public sealed class StorageServer : IAsyncDisposable
{
    private readonly ILoggerFactory _loggers;
    private readonly WebApplication _app;
    private readonly PoolNode? _pool;

    private StorageServer(NodeOptions options, TenantOptions? dedicatedTo)
    {
        _loggers = NodeApplication.CreateLoggers(options);
        try
        {
            Node = new StorageNode(options, Metrics, _loggers.CreateLogger("Redoubt.Storage"));
            Tenants = new TenantTable(Node, dedicatedTo);
            _pool = options is PoolOptions pool ? new PoolNode(pool, Node, Tenants) : null;
            _app = NodeApplication.Build(Node, Tenants, _pool, _loggers);
        }
        catch
        {
            Node?.Dispose();
            _loggers.Dispose();
            throw;
        }
    }

    internal StorageNode Node { get; }

    internal TenantTable Tenants { get; }

    /// <summary>The tenant of a dedicated server.</summary>
    internal OpenTenant Host => Tenants.Dedicated?.Open ?? throw new InvalidOperationException("the node is shared");

    internal StreamServer Streams => _app.Services.GetRequiredService<StreamServer>();

    internal Refusals Refusals => _app.Services.GetRequiredService<Refusals>();

    public NodeMetrics Metrics { get; } = new();

    /// <summary>Where gRPC listens.</summary>
    public Uri GrpcEndpoint { get; private set; } = null!;

    /// <summary>Where HTTP listens.</summary>
    public Uri HttpEndpoint { get; private set; } = null!;

    /// <summary>Starts a dedicated server. It listens once its tenant is open, and fails if that is broken.</summary>
    /// <exception cref="ConfigurationException">The configuration does not fit the volume.</exception>
    /// <exception cref="LogFiles.LogFormatException">The data directory cannot be used.</exception>
    /// <exception cref="IOException">A port is in use, or the disk fails.</exception>
    /// <exception cref="OperationCanceledException">The process was asked to stop during a restore, which resumes at the next start.</exception>
    public static Task<StorageServer> StartAsync(StorageOptions options, CancellationToken cancellation = default) =>
        StartAsync(options.Node, options.Tenant, cancellation);

    /// <summary>Starts a server whose tenants come and go. With <see cref="PoolOptions"/>, stored and new orders say which.</summary>
    internal static Task<StorageServer> StartSharedAsync(NodeOptions options) =>
        StartAsync(options with { IsShared = true }, dedicatedTo: null, default);

    /// <summary>Completes when the process is asked to stop.</summary>
    public Task WaitForShutdownAsync() => _app.WaitForShutdownAsync();

    public async ValueTask DisposeAsync()
    {
        using (var soon = new CancellationTokenSource(NodeApplication.StopTimeout))
        {
            await _app.StopAsync(soon.Token).ConfigureAwait(false);
        }

        await ReleaseAsync().ConfigureAwait(false);
    }

    internal static async Task<StorageServer> StartAsync(NodeOptions options, TenantOptions? dedicatedTo, CancellationToken cancellation)
    {
        var server = new StorageServer(options, dedicatedTo);
        try
        {
            await server.ListenAsync(cancellation).ConfigureAwait(false);
        }
        catch
        {
            await server.ReleaseAsync().ConfigureAwait(false);
            throw;
        }

        server.StartWork();
        return server;
    }

    private async Task ListenAsync(CancellationToken cancellation)
    {
        SeedingServer? seeding = null;
        try
        {
            if (Tenants.Dedicated is { } tenant)
            {
                await tenant.OpenAsync(restoring: async () =>
                {
                    seeding = await SeedingServer.StartAsync(Node, Tenants, cancellation).ConfigureAwait(false);
                    return seeding.Stopping;
                }).ConfigureAwait(false);
            }

            StatusEndpoints.Map(_app, Node, Tenants);
            await (seeding?.HandOverAsync(_app, cancellation) ?? _app.StartAsync(cancellation)).ConfigureAwait(false);
        }
        finally
        {
            if (seeding is not null)
            {
                await seeding.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private void StartWork()
    {
        _app.Lifetime.ApplicationStopping.Register(() => Tenants.All.ToList().ForEach(tenant => tenant.Open?.DropStreams()));
        var addresses = _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.ToArray();
        (GrpcEndpoint, HttpEndpoint) = (new Uri(addresses[0]), new Uri(addresses[1]));
        if (Tenants.Dedicated is { Root: var root } only)
        {
            only.Start();
            Node.Logger.Started(root.Name, root.Node.Zone, root.Index, root.Volume, addresses[0], addresses[1]);
        }

        _pool?.Start(addresses[0], addresses[1]);
    }

    private async Task ReleaseAsync()
    {
        await (_pool?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        await Tenants.CloseAsync().ConfigureAwait(false);
        Streams.Stop();
        Node.Dispose();
        await _app.DisposeAsync().ConfigureAwait(false);
        _loggers.Dispose();
    }
}
