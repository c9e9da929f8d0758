using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>The time from sending a single-row transaction until its event is durable in the folder.</summary>
internal static class EventLatency
{
    private const int WarmUpSeconds = 2;

    public static async Task RunAsync(BenchReport report, BenchOptions options, int rate, CancellationToken cancellation)
    {
        options.Say($"latency: {rate} commits a second for {options.Seconds} s");
        await using var cluster = await BenchCluster.StartAsync(StreamBench.WithWalLevel(options), cancellation);
        await using var stream = new BenchStream(cluster);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, StreamBench.Table, cancellation);
        await stream.CreateAsync(cancellation);
        await stream.CatchUpAsync(cancellation);

        int skipped = rate * WarmUpSeconds, rows = skipped + (rate * options.Seconds);
        long[] sent = new long[rows], answered = new long[rows];
        List<long> seen = new(rows);
        var writing = WriteAsync();
        await Task.Factory.StartNew(Watch, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await writing;
        stream.RequireEvents(0, rows);

        // One client commits, so the n-th line is the event of the n-th commit.
        LatencyFigures Until(IReadOnlyList<long> ends) => LatencyFigures.Of(
            [.. Enumerable.Range(skipped, rows - skipped).Select(i => Stopwatch.GetElapsedTime(sent[i], ends[i]).TotalMilliseconds)]);
        var (events, commits) = (Until(seen), Until(answered));
        const string Peer = "the commit's own latency";
        report.Add($"commit to event at {rate} commits/s, p50", "ms", events.MedianMs, commits.MedianMs, Peer);
        report.Add($"commit to event at {rate} commits/s, p99", "ms", events.P99Ms, commits.P99Ms, Peer);
        double reached = (rows - skipped) / Stopwatch.GetElapsedTime(sent[skipped], answered[^1]).TotalSeconds;
        if (reached < 0.9 * rate)
        {
            report.Notes.Add($"The client reached only {reached:0} of {rate} commits a second; lower --rate.");
        }

        async Task WriteAsync()
        {
            await using var connection = new NpgsqlConnection(cluster.ConnectionString);
            await connection.OpenAsync(cancellation);
            long began = Stopwatch.GetTimestamp();
            for (int i = 0; i < rows; i++)
            {
                var early = TimeSpan.FromSeconds((double)i / rate) - Stopwatch.GetElapsedTime(began);
                await Task.Delay(early > TimeSpan.Zero ? early : TimeSpan.Zero, cancellation);
                await using var command = new NpgsqlCommand(StreamBench.Insert($"{i}", $"{i}"), connection);
                sent[i] = Stopwatch.GetTimestamp();
                await command.ExecuteNonQueryAsync(cancellation);
                answered[i] = Stopwatch.GetTimestamp();
            }

            await stream.CatchUpAsync(cancellation);
        }

        // A thread of its own: timers are coarser than a millisecond.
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
