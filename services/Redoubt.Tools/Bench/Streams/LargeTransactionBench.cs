using System.Diagnostics;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>Measures the memory of a stream and of its reader while they publish one large transaction.</summary>
internal sealed class LargeTransactionBench(BenchRun run, int mib) : Measurement(run)
{
    /// <summary>Each row has a note of 1 KiB, which PostgreSQL neither compresses nor moves to a TOAST table.</summary>
    private const int RowsPerMiB = 1024;
    private const int NoteParts = 32;

    public async Task RunAsync()
    {
        long rows = (long)mib * RowsPerMiB;
        Say($"memory: one transaction of {mib} MiB");

        // The space is for WAL and pages on each copy and on both computes, for the reader's spill files, and for the events.
        RequireFree(mib * ((3L * Options.Copies) + 8), "--mb or --copies");
        await using var cluster = await StartRedoubtAsync();
        await using var stream = new BenchStream(cluster);
        await ExecuteAsync(cluster, $"{StreamBench.Table}; {StreamBench.Insert("0", "0")}");
        await stream.CreateAsync(Cancellation);
        await stream.CatchUpAsync(Cancellation);
        var idle = await stream.StatusAsync(Cancellation);
        long before = stream.CommittedBytes();
        double streamIdle = ProcFile.MemoryMiB(idle.Pid, "VmRSS"), readerIdle = TreeMiB(idle.ReaderPid), readerPeak = readerIdle;

        var publishing = PublishAsync();
        while (await Task.WhenAny(publishing, Task.Delay(250, Cancellation)) != publishing)
        {
            Cancellation.ThrowIfCancellationRequested();
            readerPeak = Math.Max(readerPeak, TreeMiB(idle.ReaderPid));
        }

        double seconds = await publishing;
        double streamPeak = ProcFile.MemoryMiB(idle.Pid, "VmHWM");
        var after = await stream.StatusAsync(Cancellation);
        Require((after.Pid, after.ReaderPid) == (idle.Pid, idle.ReaderPid), "The stream or its reader restarted during the transaction");
        stream.RequireEvents(before, rows);
        const string Peer = "before the transaction";
        string name = $"transaction of {mib} MiB";
        Report.Add($"{name}: peak memory of the stream", "MiB", streamPeak, streamIdle, Peer);
        Report.Add($"{name}: peak memory of the reader", "MiB", Math.Max(readerPeak, TreeMiB(idle.ReaderPid)), readerIdle, Peer);
        Report.Add($"{name}: events", "events", rows);
        Report.Add($"{name}: commit to last event", "s", seconds);

        async Task<double> PublishAsync()
        {
            await ExecuteAsync(cluster, StreamBench.Insert("1", $"{rows}", NoteParts));
            long committed = Stopwatch.GetTimestamp();
            await stream.CatchUpAsync(Cancellation);
            return Stopwatch.GetElapsedTime(committed).TotalSeconds;
        }
    }

    /// <summary>The proportional set size of a process and its descendants, which counts PostgreSQL's shared buffers only once.</summary>
    private static double TreeMiB(int? root) => root is { } top ? UsageSnapshot.Take([new ProcessRoot(top, _ => "")]).MemoryMiB() : 0;
}
