using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Redoubt.Hosting;
using Redoubt.Protocol.Sockets;
using Redoubt.Storage.Nodes;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>
/// A temporary server that answers on the HTTP port while a restore creates the segments, which may take longer than any startup probe
/// waits. The gRPC port stays closed, so peers and computes see the process as not running yet.
/// </summary>
internal sealed class SeedingServer : IAsyncDisposable
{
    private const int MaxConnections = 64;
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(200);
    private readonly WebApplication _app;
    private readonly CancellationTokenSource _stopping;

    private SeedingServer(WebApplication app, CancellationToken cancellation)
    {
        _app = app;
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellation, app.Lifetime.ApplicationStopping);
    }

    /// <summary>Cancelled when the process is asked to stop.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <exception cref="IOException">The port is in use.</exception>
    public static async Task<SeedingServer> StartAsync(StorageNode node, TenantTable tenants, CancellationToken cancellation)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore().AddSingleton<IConnectionListenerFactory, PatientListenerFactory>();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.RequestHeadersTimeout = node.Options.HelloTimeout;
            var places = new ConnectionPlaces(MaxConnections);
            kestrel.Listen(node.Options.HttpListen, listen => listen.Use(next => async connection =>
            {
                using var place = places.Enter(connection.Abort, out _);
                await next(connection).ConfigureAwait(false);
            }));
        });
        var server = new SeedingServer(builder.Build(), cancellation);
        return await server.SetUpAsync(async () =>
        {
            StatusEndpoints.Map(server._app, node, tenants, isSeedingServer: true);
            await server._app.StartAsync(cancellation).ConfigureAwait(false);
        }).ConfigureAwait(false);
    }

    /// <summary>Frees the port, and starts the permanent server.</summary>
    /// <exception cref="OperationCanceledException">The process was asked to stop meanwhile.</exception>
    public async Task HandOverAsync(WebApplication successor, CancellationToken cancellation)
    {
        // This host consumes a SIGTERM until it is disposed, and the successor handles it only from its start on.
        using var forward = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = true;
            successor.Lifetime.StopApplication();
        });
        Stopping.ThrowIfCancellationRequested();
        using var soon = new CancellationTokenSource(StopTimeout);
        await _app.StopAsync(soon.Token).ConfigureAwait(false);
        await _app.DisposeAsync().ConfigureAwait(false);
        await successor.StartAsync(cancellation).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        _stopping.Dispose();
        await _app.DisposeAsync().ConfigureAwait(false);
    }
}
