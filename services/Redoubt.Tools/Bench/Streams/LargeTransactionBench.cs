using System.Diagnostics;
using Redoubt.Local;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>The memory of a stream and of its reader while they publish one large transaction.</summary>
internal static class LargeTransactionBench
{
    /// <summary>A row has a note of 1 KiB, which PostgreSQL neither compresses nor moves out of line.</summary>
    private const int RowsPerMiB = 1024;
    private const int NoteParts = 32;

    public static async Task RunAsync(BenchReport report, BenchOptions options, CancellationToken cancellation)
    {
        int mib = options.MiB[0];
        long rows = (long)mib * RowsPerMiB;
        options.Say($"memory: one transaction of {mib} MiB");

        // WAL and pages on each copy and on both computes, the reader's spill files, and the folder.
        StreamBench.RequireSpace(mib * ((3L * options.Copies) + 8), "--mb");
        await using var cluster = await BenchCluster.StartAsync(StreamBench.WithWalLevel(options), cancellation);
        await using var stream = new BenchStream(cluster);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, $"{StreamBench.Table}; {StreamBench.Insert("0", "0")}", cancellation);
        await stream.CreateAsync(cancellation);
        await stream.CatchUpAsync(cancellation);
        var idle = await stream.StatusAsync(cancellation);
        long before = stream.CommittedBytes();
        double streamIdle = ProcFile.MemoryMiB(idle.Pid, "VmRSS"), readerIdle = TreeMiB(idle.ReaderPid), readerPeak = readerIdle;

        var publishing = PublishAsync();
        while (await Task.WhenAny(publishing, Task.Delay(250, cancellation)) != publishing)
        {
            cancellation.ThrowIfCancellationRequested();
            readerPeak = Math.Max(readerPeak, TreeMiB(idle.ReaderPid));
        }

        double seconds = await publishing;
        double streamPeak = ProcFile.MemoryMiB(idle.Pid, "VmHWM");
        var after = await stream.StatusAsync(cancellation);
        if ((after.Pid, after.ReaderPid) != (idle.Pid, idle.ReaderPid))
        {
            throw new CliException("The stream or its reader restarted during the transaction; report this as a bug.");
        }

        stream.RequireEvents(before, rows);
        const string Peer = "before the transaction";
        string name = $"transaction of {mib} MiB";
        report.Add($"{name}: peak memory of the stream", "MiB", streamPeak, streamIdle, Peer);
        report.Add($"{name}: peak memory of the reader", "MiB", Math.Max(readerPeak, TreeMiB(idle.ReaderPid)), readerIdle, Peer);
        report.Add($"{name}: events", "events", rows);
        report.Add($"{name}: commit to last event", "s", seconds);

        async Task<double> PublishAsync()
        {
            await BenchSql.ExecuteAsync(cluster.ConnectionString, StreamBench.Insert("1", $"{rows}", NoteParts), cancellation);
            long committed = Stopwatch.GetTimestamp();
            await stream.CatchUpAsync(cancellation);
            return Stopwatch.GetElapsedTime(committed).TotalSeconds;
        }
    }

    /// <summary>The proportional set size of a process and all below it, which counts PostgreSQL's shared buffers once.</summary>
    private static double TreeMiB(int? root)
    {
        var children = ProcStat.All().ToLookup(p => p.Parent, p => p.Pid);
        long KiB(int pid) => ProcFile.Number(ProcFile.TryRead($"/proc/{pid}/smaps_rollup") ?? "", "Pss") + children[pid].Sum(KiB);
        return root is { } top ? KiB(top) / 1024.0 : 0;
    }
}
