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
    /// <summary>How long a shutdown waits for the engine. The stream loses nothing if it is cut off at any point.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);

    private static Task<int> Main(string[] args) => ServiceProgram.RunAsync("redoubt-stream", args, RunAsync);

    private static async Task RunAsync(Settings settings, CancellationToken stop)
    {
        var options = StreamOptions.Read(settings);
        await using var app = StatusServer.CreateBuilder(options.HttpListen, options.JsonLogs).Build();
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
        var running = Task.Run(() => engine.RunAsync(stop), CancellationToken.None);
        await Task.Delay(Timeout.Infinite, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await running.WaitAsync(StopTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        await app.StopAsync(timeout.Token);
    }
}
