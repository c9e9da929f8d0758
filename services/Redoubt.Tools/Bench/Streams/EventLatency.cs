using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>Times single-row transactions, each from when the client sends it until its event is durable in the stream's folder.</summary>
internal sealed class EventLatency(BenchRun run, int rate) : Measurement(run)
{
    private const int WarmUpSeconds = 2;

    public async Task RunAsync()
    {
        Say($"latency: {rate} commits a second for {Options.Seconds} s");
        await using var cluster = await StartRedoubtAsync();
        await using var stream = new BenchStream(cluster);
        await ExecuteAsync(cluster, StreamBench.Table);
        await stream.CreateAsync(Cancellation);
        await stream.CatchUpAsync(Cancellation);

        int skipped = rate * WarmUpSeconds, rows = skipped + (rate * Options.Seconds);
        long[] sent = new long[rows], answered = new long[rows];
        List<long> seen = new(rows);
        var writing = WriteAsync();
        await Task.Factory.StartNew(Watch, Cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await writing;
        stream.RequireEvents(0, rows);

        // One client commits, so the n-th line is the event of the n-th commit.
        LatencyFigures Until(IReadOnlyList<long> ends) => LatencyFigures.Of(
            [.. Enumerable.Range(skipped, rows - skipped).Select(i => Stopwatch.GetElapsedTime(sent[i], ends[i]).TotalMilliseconds)]);
        var (events, commits) = (Until(seen), Until(answered));
        const string Peer = "the commit's own latency";
        Report.Add($"commit to event at {rate} commits/s, p50", "ms", events.MedianMs, commits.MedianMs, Peer);
        Report.Add($"commit to event at {rate} commits/s, p99", "ms", events.P99Ms, commits.P99Ms, Peer);
        double reached = (rows - skipped) / Stopwatch.GetElapsedTime(sent[skipped], answered[^1]).TotalSeconds;
        if (reached < 0.9 * rate)
        {
            Report.Notes.Add($"The client reached only {reached:0} of {rate} commits a second; lower --rate.");
        }

        async Task WriteAsync()
        {
            await using var connection = await BenchSql.ConnectAsync(cluster.ConnectionString, Cancellation);
            long began = Stopwatch.GetTimestamp();
            for (int i = 0; i < rows; i++)
            {
                var early = TimeSpan.FromSeconds((double)i / rate) - Stopwatch.GetElapsedTime(began);
                await Task.Delay(early > TimeSpan.Zero ? early : TimeSpan.Zero, Cancellation);
                await using var command = new NpgsqlCommand(StreamBench.Insert($"{i}", $"{i}"), connection);
                sent[i] = Stopwatch.GetTimestamp();
                await command.ExecuteNonQueryAsync(Cancellation);
                answered[i] = Stopwatch.GetTimestamp();
            }

            await stream.CatchUpAsync(Cancellation);
        }

        // Polls the folder every millisecond. It runs on its own thread, because Task.Delay is coarser than that.
        void Watch()
        {
            long read = 0;
            for (bool isLast = false; !isLast; Thread.Sleep(1))
            {
                isLast = writing.IsCompleted;
                long committed = stream.CommittedBytes(), now = Stopwatch.GetTimestamp();
                seen.AddRange(Enumerable.Repeat(now, (int)stream.CountEvents(read, committed)));
                read = committed;
            }
        }
    }
}
