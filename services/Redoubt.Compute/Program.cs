using System.Runtime.InteropServices;
using System.Security.Cryptography;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Redoubt.Compute;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.CustomMetrics;
using Redoubt.Compute.Http;
using Redoubt.Compute.Inspection;
using Redoubt.Compute.Life;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Peers;
using Redoubt.Control.Environments;
using Redoubt.Control.Load;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Hosting;
using Redoubt.Load.Reports;
using Redoubt.Processes;
using Redoubt.Protocol.Tracing;

EarlyTermination.Install();
LastResort.Install("redoubt-compute");
PrivateFiles.SetUmask();
if (args is [HistoryEnvironment.Mode, ..])
{
    return await HistoryMode.RunAsync(args[1..]);
}

if (args is [ExtensionImages.CheckMode])
{
    return await ExtensionCheck.RunAsync();
}

if (args is [LoadCall.Mode, .. var query])
{
    return await LoadCommand.RunAsync(query);
}

// First of all: until then the signal would end a process that may be asked to become the primary as soon as it is there.
const int SigUsr1 = 10;
var promoted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
using var promote = PosixSignalRegistration.Create((PosixSignal)SigUsr1, context =>
{
    context.Cancel = true;
    promoted.TrySetResult();
});
ComputeOptions options;
OsAccount account;
try
{
    var settings = new Settings(args, Environment.GetEnvironmentVariable);
    SystemAuthorities.LeaveUnread(settings);
    if (settings.Optional(Variables.Namespace) is { } home && home != settings.Optional(Variables.PodNamespace))
    {
        throw new ConfigurationException($"This pod is a copy of one in namespace {home}, whose storage it would open; delete it.");
    }

    options = ComputeOptions.Read(settings);
    account = OsAccount.ForPostgres(options.OsUser);
}
catch (ConfigurationException e)
{
    ClosingWords.Say("redoubt-compute", e.Message);
    return 2;
}

if (options.Extensions.And(options.OldExtensions).FindFault() is { } fault)
{
    ClosingWords.Say("redoubt-compute", fault);
    return MountedExtensions.Unusable;
}

// Acknowledgements must not wait for the thread pool to grow.
PoolThreads.Start(16);
var storage = options.IsReplica ? ReplicaAgent.FindStorage(options) : [];
var status = new AgentStatus
{
    IsReplica = options.IsReplica,
    IsReader = options.ReaderSocket is not null,
    IsBranch = options.Branch is not null,
    OrderNonce = options is { RoleFile: not null, Tls: not null } ? RandomNumberGenerator.GetHexString(32, lowercase: true) : null,
};
const int SigUsr2 = 12;
using var sleep = PosixSignalRegistration.Create((PosixSignal)SigUsr2, context =>
{
    context.Cancel = true;
    if (!status.IsReplica)
    {
        status.Sleep.RequestSleep();
    }
});
using var wake = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => status.Sleep.RequestWake());
const int SigUrg = 23;
using var prepare = PosixSignalRegistration.Create((PosixSignal)SigUrg, _ => status.Agent?.PrepareAsync());
var metrics = new AgentMetrics(status, options.DataDir);

var builder = StatusServer.CreateBuilder(options.HttpListen, options.JsonLogs);

// What PostgreSQL says is chosen by its own parameters.
const string Server = "PostgreSQL";
builder.Logging.AddFilter(Server, LogLevel.Trace);
if (!string.IsNullOrEmpty(Environment.GetEnvironmentVariable("OTEL_EXPORTER_OTLP_ENDPOINT")))
{
    Tracing.Commits = CommitSampler.Read(Environment.GetEnvironmentVariable);
    builder.Configuration.AddOpenTelemetryVariables();
    builder.Services.AddOpenTelemetry()
        .ConfigureResource(r => r.AddService("redoubt-compute", serviceVersion: ProductVersion.Current, serviceInstanceId: $"{options.Volume}/{options.Name}").AddEnvironmentVariableDetector())
        .WithTracing(t => t.AddSource(Tracing.SourceName).AddOtlpExporter());
}

await using var app = builder.Build();
app.MapAllMetrics(metrics.Registry, status.CustomMetrics);
app.MapStatus(options.Name, status, metrics);
app.MapOrders(options, status, metrics);
var loggers = app.Services.GetRequiredService<ILoggerFactory>();
var logger = loggers.CreateLogger("Redoubt.Compute");
if (options.Tls is { } identity)
{
    identity.Tell = logger.TlsFilesRefused;
    metrics.Certificate(identity);
}

try
{
    await StatusServer.StartAsync(app, $"{Variables.HttpListen}={options.HttpListen}");
}
catch (IOException e)
{
    ClosingWords.Say("redoubt-compute", e.Message);
    return 1;
}

using var stop = new CancellationTokenSource();
int drains = 0;
var agent = new AgentRoles(options, account, metrics, status, logger, loggers.CreateLogger(Server));
var peer = new PeerWatch(options, status, logger);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
{
    context.Cancel = true;
    peer.Reread();
    _ = agent.ReloadAsync(stop.Token);
});

_ = new ConfigurationWatch(options, status, cancellation => agent.ReloadAsync(cancellation)).RunAsync(stop.Token);
_ = QuietMemory.RunAsync(status, stop.Token);
if (options.CustomQueriesDir is { } queries)
{
    _ = Task.Run(() => new QueryWatch(queries, options.AppDatabase, () => status.Login, status.CustomMetrics).RunAsync(stop.Token));
}

int exitStatus;
try
{
    await peer.StartAsync(stop.Token);
    exitStatus = await agent.RunAsync(storage, WhenPromotedAsync(), stop.Token);
}
catch (Exception e) when (((e as AggregateException)?.InnerException ?? e) is PageUnavailableException unread)
{
    status.Set(ProcessStates.Failed, unread.Message);
    logger.Failed(unread.Message);
    exitStatus = 1;
}
catch (Exception e)
{
    status.Set(ProcessStates.Failed, $"an unexpected error: {e.Message}");
    logger.Unexpected(e);
    exitStatus = 1;
}

if (options.RoleFile is not null && !status.IsReplica && status.Sleep.SleepingMs is null && exitStatus is 0 or 3)
{
    // kube-proxy may lead clients here for another second. While the pod exists they are refused at once; after it they wait for their timeout.
    await Task.Delay(TimeSpan.FromSeconds(1));
}

await app.StopAsync(new CancellationTokenSource(TimeSpan.FromSeconds(1)).Token);
return exitStatus;

// As PostgreSQL's own promotion: a signal, and a file with what there is to say.
async Task<int> WhenPromotedAsync()
{
    if (options.RoleFile is { } roleFile && RoleFile.WhenPrimaryAsync(roleFile, options.FollowFile, stop.Token) is var labelled
        && await Task.WhenAny(labelled, promoted.Task) == labelled)
    {
        await labelled;
        return options.Port;
    }

    await promoted.Task;
    string file = Path.Combine(options.DataDir, "promote");
    return File.Exists(file) && int.TryParse(File.ReadAllText(file), out int port) ? port : options.Port;
}

void Stop(PosixSignalContext context)
{
    context.Cancel = true;

    // A second signal ends the drain. The follower of an archive writes to storage, so it makes way for its successor at once.
    if (context.Signal == PosixSignal.SIGTERM && agent.Options is { RoleFile: not null, IsFollower: false }
        && status is { Agent.PromotedTo: null, Login: not null } && Interlocked.Exchange(ref drains, 1) == 0)
    {
        _ = PodDrain.RunAsync(status, logger, stop.Token).ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
        return;
    }

    stop.Cancel();
}
