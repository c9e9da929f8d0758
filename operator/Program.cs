using k8s;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Prometheus;
using Redoubt.Control.Values;
using Redoubt.Hosting;
using Redoubt.Operator;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

EarlyTermination.Install();
if (args is ["uninstall", .. var words])
{
    return await Uninstall.RunAsync(words, Console.Out, Console.Error);
}

// Settings come from the environment; files are not watched: the working directory may be the root of everything.
var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions
{
    ContentRootPath = AppContext.BaseDirectory,
    Args = ["--hostBuilder:reloadConfigOnChange=false"],
});
OperatorOptions options;
bool json;
KubernetesClientConfiguration config;
try
{
    var settings = new Settings([], Environment.GetEnvironmentVariable);
    (options, json) = (OperatorOptions.Read(settings), settings.JsonLogs);
    config = KubernetesClientConfiguration.BuildDefaultConfig();
    config.FirstMessageHandlerSetup = LiveConnections.Configure;
}
catch (Exception e) when (e is ConfigurationException or k8s.Exceptions.KubeConfigException)
{
    ClosingWords.Say("redoubt-operator", e.Message);
    return 2;
}

builder.Logging.ClearProviders();
builder.Logging.AddEventLines(json);
builder.WebHost.ConfigureKestrel(o => o.Listen(options.HttpListen));

var registry = Metrics.NewCustomRegistry();
DotNetStats.Register(registry);
var metrics = new OperatorMetrics(registry);
using var client = new Kubernetes(config);
builder.Services.AddSingleton(options).AddSingleton(metrics).AddSingleton(client).AddSingleton(new KubeApi(client, metrics)).AddSingleton(TimeProvider.System);
if (KubernetesClientConfiguration.IsInCluster())
{
    builder.Services.AddSingleton<DnsLookup>(System.Net.Dns.GetHostAddressesAsync);
}

builder.Services.AddSingleton<ClusterController>();
builder.Services.AddSingleton(s => new LeaderGuard(client, options, metrics, s.GetRequiredService<ILoggerFactory>().CreateLogger("Redoubt.Operator")));
builder.Services.AddHostedService<OperatorService>();
if (options.OtlpEndpoint is not null)
{
    builder.Services.AddOpenTelemetry()
        .ConfigureResource(r => r.AddService("redoubt-operator", serviceVersion: ProductVersion.Current, serviceInstanceId: options.Identity).AddEnvironmentVariableDetector())
        .WithTracing(t => t.AddSource(ClusterReconciler.Tracing.Name).AddOtlpExporter());
}

var app = builder.Build();
var controller = app.Services.GetRequiredService<ClusterController>();
app.MapGet("/healthz", () => "ok");

// A follower is ready to take over; a leader is ready once its caches are filled.
app.MapGet("/readyz", () => metrics.Leader.Value == 0 || controller.IsRunning ? Results.Ok("ok") : Results.StatusCode(503));
app.MapMetrics("/metrics", registry);
await app.RunAsync();
return Environment.ExitCode;
