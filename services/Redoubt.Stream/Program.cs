using System.Runtime.InteropServices;
using Prometheus;
using Redoubt.Control.Environments;
using Redoubt.Control.Streams;
using Redoubt.Hosting;
using Redoubt.Processes;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Status;

namespace Redoubt.Streaming;

/// <summary>A change stream's process (docs/internals/change-streams.md).</summary>
internal static class Program
{
    private const string Name = "redoubt-stream";

    /// <summary>A stop loses nothing at any point, so nothing is worth a longer wait.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    private static async Task<int> Main(string[] args)
    {
        EarlyTermination.Install();
        LastResort.Install(Name);
        Descriptors.RaiseLimit();
        try
        {
            var settings = new Settings(args, Environment.GetEnvironmentVariable);
            await RunAsync(StreamOptions.Read(settings));
            return 0;
        }
        catch (Exception e) when (e is ConfigurationException or IOException)
        {
            ClosingWords.Say(Name, e.Message);
            return e is ConfigurationException ? 2 : 1;
        }
    }

    private static async Task RunAsync(StreamOptions options)
    {
        using var stop = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);

        // There is nothing to reload: passwords and certificates are read for each connection.
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel = true);

        await using var app = StatusServer.Create(options.HttpListen, options.JsonLogs);
        var logger = app.Services.GetRequiredService<ILoggerFactory>().CreateLogger("Redoubt.Stream");
        var metrics = new StreamMetrics();
        var status = new StreamStatus(options.Definition.Name, metrics, logger, TimeProvider.System);
        app.MapMetrics("/metrics", metrics.Registry);
        app.MapGet("/healthz", context => context.Response.WriteAsync("ok\n"));
        app.MapGet("/readyz", context => context.Response.WriteAsync("ready\n"));
        app.MapGet("/status", context => context.Response.WriteAsJsonAsync(status.Report(), StreamJson.Default.ChangeStreamReport));
        await StatusServer.StartAsync(app, $"{Variables.HttpListen}={options.HttpListen}");

        var engine = new StreamEngine(
            options, () => EventSinks.Create(options.Definition, options.KafkaSecretsDir, logger, options.Generation), status, logger);
        var running = Task.Run(() => engine.RunAsync(stop.Token));
        await Task.Delay(Timeout.Infinite, stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await running.WaitAsync(StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await app.StopAsync(timeout.Token);

        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            _ = stop.CancelAsync();
        }
    }
}
