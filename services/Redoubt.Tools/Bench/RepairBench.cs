using System.Diagnostics;
using Redoubt.Local;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>One copy's disk is wiped while the volume serves: how long until it is whole again, beside what the disk and the loopback give in the same run.</summary>
internal static class RepairBench
{
    public static async Task<BenchReport> RunAsync(BenchOptions options, CancellationToken cancellation)
    {
        int mib = options.MiB[0];
        if (options.Copies < 3)
        {
            throw new CliException("bench repair needs peers to repair from: --copies 3 or 6.", CliException.WrongUsage);
        }

        options.Say("starting Redoubt");
        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        string victim = (await redoubt.Copies.HoldersAsync(cancellation))[^1].Name;
        await BenchSql.ExecuteAsync(redoubt.ConnectionString, CopyRows.Table, cancellation);
        await CopyRows.SendAsync(redoubt.ConnectionString, (long)mib << 20, cancellation);
        await BenchSql.ExecuteAsync(redoubt.ConnectionString, "CHECKPOINT", cancellation);
        var end = new Lsn((ulong)await BenchSql.LogEndAsync(redoubt.ConnectionString, cancellation));
        for (int i = 0; i < options.Copies; i++)
        {
            await redoubt.CompleteAsync($"storage-{i}", end, cancellation);
        }

        string folder = (await redoubt.StatusAsync()).Processes.First(p => p.Name == victim).DataDir;
        options.Say($"{mib} MiB loaded; wiping {victim}, which has {BytesIn(folder) >> 20} MiB");

        // Deleting the old files is the drill's work, not the repair's: it returns as the new process starts.
        await redoubt.WipeAsync(victim);
        var clock = Stopwatch.StartNew();
        await redoubt.CompleteAsync(victim, end, cancellation);
        double seconds = clock.Elapsed.TotalSeconds;

        // What was copied, not what is empty log files made for later: those of a copy that was rebuilt are.
        double megabytes = Math.Max(1, PagesIn(folder)) / 1e6;
        options.Say($"repaired after {seconds:0.0} s");
        var (disk, loopback) = await TransferProbe.MeasureAsync(Math.Min((long)mib << 20, 1L << 30), folder, cancellation);
        var report = new BenchReport("repair");
        report.Add("repair", "MB/s", megabytes / seconds, Math.Min(disk, loopback), disk < loopback ? "sequential durable writes to this disk" : "one TCP stream over loopback");
        report.AddPart("repair", "time until it is whole", "s", seconds, null, label: "rebuild time");
        report.AddPart("repair", "pages copied", "MB", megabytes, null);
        report.AddPart("repair", "disk", "MB/s", null, disk);
        report.AddPart("repair", "loopback", "MB/s", null, loopback);
        report.Notes.Add("MB are 10^6 bytes of the compressed page store on disk; the time includes the start of the process.");
        return report;
    }

    /// <summary>Bytes of the page stores below a folder.</summary>
    public static long PagesIn(string folder) =>
        Directory.EnumerateDirectories(folder, "pages-*", SearchOption.AllDirectories).Sum(store =>
        {
            try
            {
                return BytesIn(store);
            }
            catch (DirectoryNotFoundException)
            {
                return 0; // replaced since it was listed
            }
        });

    /// <summary>Bytes of all files below a folder.</summary>
    public static long BytesIn(string folder)
    {
        long bytes = 0;
        foreach (var file in new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            try
            {
                bytes += file.Length;
            }
            catch (FileNotFoundException)
            {
                // Merged away since it was listed.
            }
        }

        return bytes;
    }
}
