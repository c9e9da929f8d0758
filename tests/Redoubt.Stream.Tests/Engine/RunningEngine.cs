using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Status;
using Redoubt.Tools.Bench;

namespace Redoubt.Streaming.Tests.Engine;

/// <summary>What a stream's process runs, in the test's process. Disposing of it is a crash: nothing is saved on the way out.</summary>
internal sealed class RunningEngine : ILogger, IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _log = [];
    private readonly StreamMetrics _metrics = new();
    private readonly StreamStatus _status;
    private readonly Task _running;
    private volatile bool _hasErred;

    public RunningEngine(StreamOptions options, Func<IEventSink> sinks)
    {
        _status = new StreamStatus(options.Definition.Name, _metrics, this, TimeProvider.System);
        _running = Task.Run(() => new StreamEngine(options, sinks, _status, this).RunAsync(_stop.Token));
    }

    public ChangeStreamReport Report => _status.Report();

    public Progress.StreamPosition? Position => _status.Position;

    public Progress.StreamState State => _status.State;

    public string Lines => string.Join('\n', _log);

    public async Task<Dictionary<string, double>> MetricsAsync()
    {
        using var text = new MemoryStream();
        await _metrics.Registry.CollectAndExportAsTextAsync(text);
        return MetricsText.Parse(System.Text.Encoding.UTF8.GetString(text.ToArray()));
    }

    public Task<ChangeStreamReport> UntilAsync(string what, Func<ChangeStreamReport, bool> condition) => Wait.ForAsync(
        what,
        () => Task.FromResult(Report),
        report => condition(report) || (_hasErred ? throw new InvalidOperationException($"An error before {what}: {Describe()}") : false),
        report => report.State,
        describe: () => Task.FromResult(Describe()));

    /// <returns>The sentence.</returns>
    public async Task<string> StoppedAsync(string reason) =>
        (await UntilAsync(reason, report => (report.State, report.Reason) == (StreamStates.Stopped, reason))).Message!;

    /// <summary>Waits until the stream runs, and holds a table with these words in its message.</summary>
    public Task HeldAsync(string words) => UntilAsync($"a table that is held for {words}", report =>
        report is { State: StreamStates.Streaming, Tables: { } tables }
        && tables.Any(table => table.State == StreamTableStates.Held && table.Message!.Contains(words, StringComparison.Ordinal)));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Wait.ForAsync("the engine to stop", _running, describe: () => Task.FromResult(Describe()));
        _stop.Dispose();
        Assert.False(_hasErred, Lines);
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _log.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {formatter(state, exception)} {exception}");
        _hasErred |= logLevel >= LogLevel.Error;
    }

    private string Describe() => $"{JsonSerializer.Serialize(Report, StreamJson.Default.ChangeStreamReport)}\n{Lines}";
}
