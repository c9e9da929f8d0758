using System.Runtime.InteropServices;
using Prometheus;
using Redoubt.Control.Environments;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Tenants;
using Redoubt.Gateway.Wire;
using Redoubt.Hosting;
using Redoubt.Processes;

namespace Redoubt.Gateway;

/// <summary>The gateway: one address for clients that outlives computes (docs/internals/gateway.md).</summary>
internal static class Program
{
    private const string Name = "redoubt-gateway";

    private static async Task<int> Main(string[] args)
    {
        EarlyTermination.Install();
        LastResort.Install(Name);
        Descriptors.RaiseLimit();
        OpenSslTuning.Apply();
        try
        {
            var settings = new Settings(args, Environment.GetEnvironmentVariable);
            SystemAuthorities.LeaveUnread(settings);
            await RunAsync(GatewayOptions.Read(settings));
            return 0;
        }
        catch (Exception e) when (e is ConfigurationException or IOException)
        {
            ClosingWords.Say(Name, e.Message);
            return e is ConfigurationException ? 2 : 1;
        }
    }

    private static async Task RunAsync(GatewayOptions options)
    {
        using var stop = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);

        // There is nothing to reload: certificates are read again by themselves.
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel = true);

        await using var app = StatusServer.Create(
            options.HttpListen, options.JsonLogs, options.TenantsDir is null ? StatusPort.MaxConnections : TenantEndpoints.MaxConnections);
        var metrics = new GatewayMetrics();
        var logger = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Redoubt.Gateway");
        await using var gateway = new GatewayServer(options, MapClusters(app, options, metrics, logger, stop.Token), metrics, logger);
        app.MapMetrics("/metrics", metrics.Registry);
        app.MapProbes(gateway);
        await StatusServer.StartAsync(app, $"{Variables.HttpListen}={options.HttpListen}");

        await Task.Delay(Timeout.Infinite, stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await gateway.StopAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await app.StopAsync(timeout.Token);

        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }
    }

    private static IClusters MapClusters(
        WebApplication app, GatewayOptions options, GatewayMetrics metrics, ILogger logger, CancellationToken stopping)
    {
        if (options.TenantsDir is not null)
        {
            var tenants = new TenantTable(options, logger);
            app.MapTenants(tenants, stopping);
            return tenants;
        }

        var cluster = new ClusterGateway(options, metrics, logger);
        app.MapCluster(_ => cluster, maxUploads: 4, stopping);
        return new SingleCluster(cluster);
    }
}
