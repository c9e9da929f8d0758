using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Prometheus;
using Redoubt.Control.Environments;
using Redoubt.Control.Values;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Sessions;
using Redoubt.Gateway.Tenants;
using Redoubt.Gateway.Wire;
using Redoubt.Hosting;
using Redoubt.Processes;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Gateway;

/// <summary>The gateway: one address for clients that outlives computes (docs/internals/gateway.md).</summary>
internal static class Program
{
    private static Task<int> Main(string[] args) => ServiceProgram.RunAsync("redoubt-gateway", args, RunAsync);

    private static async Task RunAsync(Settings settings, CancellationToken stop)
    {
        OpenSslTuning.Apply();
        SystemAuthorities.LeaveUnread(settings);
        var options = GatewayOptions.Read(settings);
        int maxConnections = options.TenantsDir is null ? StatusPort.MaxConnections : TenantEndpoints.MaxConnections;
        var builder = StatusServer.CreateBuilder(options.HttpListen, options.JsonLogs, maxConnections);
        if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable("OTEL_EXPORTER_OTLP_ENDPOINT")))
        {
            AddTracing(builder, $"{options.Volume}/{options.Name}");
            options = options with { Commits = CommitSampler.Read(Environment.GetEnvironmentVariable) };
        }

        await using var app = builder.Build();
        var metrics = new GatewayMetrics();
        var logger = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Redoubt.Gateway");
        await using var gateway = new GatewayServer(options, MapClusters(app, options, metrics, logger, stop), metrics, logger);
        app.MapMetrics("/metrics", metrics.Registry);
        app.MapProbes(gateway);
        await StatusServer.StartAsync(app, $"{Variables.HttpListen}={options.HttpListen}");

        await Task.Delay(Timeout.Infinite, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await gateway.StopAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await app.StopAsync(timeout.Token);
    }

    private static void AddTracing(WebApplicationBuilder builder, string instance)
    {
        builder.Configuration.AddOpenTelemetryVariables();
        builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource => resource
                .AddService("redoubt-gateway", serviceVersion: ProductVersion.Current, serviceInstanceId: instance)
                .AddEnvironmentVariableDetector())
            .WithTracing(tracing => tracing.AddSource(CommitSpans.SourceName).AddOtlpExporter());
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
