using System.Diagnostics;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>One copy's disk is wiped while the volume serves: how long until it is whole again, beside what the disk and the loopback give in the same run.</summary>
internal sealed class RepairBench(BenchRun run) : Measurement(run)
{
    private static readonly NumberOption Size = NumberOption.MiB("--mb", "Data size in MiB.", 1024);

    public static Benchmark Declaration => new("repair", run => new RepairBench(run).RunAsync())
    {
        Summary = "Measure the time to rebuild a wiped copy, against the speed of the disk and the loopback network.",
        Example = "--mb 1024 --copies 3",
        Options = [Size],
        Repetitions = 1,
    };

    public async Task RunAsync()
    {
        int mib = Value(Size);
        if (Options.Copies < 3)
        {
            throw new CliException("bench repair needs peers to repair from: --copies 3 or 6.", CliException.WrongUsage);
        }

        Say("starting Redoubt");
        await using var redoubt = await StartRedoubtAsync();
        string victim = (await redoubt.Copies.HoldersAsync(Cancellation))[^1].Name;
        await ExecuteAsync(redoubt, CopyRows.Table);
        await CopyRows.SendAsync(redoubt.ConnectionString, (long)mib << 20, Cancellation);
        await ExecuteAsync(redoubt, "CHECKPOINT");
        var end = new Lsn((ulong)await LogEndAsync(redoubt));
        for (int i = 0; i < Options.Copies; i++)
        {
            await redoubt.CompleteAsync($"storage-{i}", end, Cancellation);
        }

        string folder = (await redoubt.StatusAsync()).Processes.First(p => p.Name == victim).DataDir;
        Say($"{mib} MiB loaded; wiping {victim}, which has {BytesIn(folder) >> 20} MiB");

        // Deleting the old files is the drill's work, not the repair's: it returns as the new process starts.
        await redoubt.WipeAsync(victim);
        var clock = Stopwatch.StartNew();
        await redoubt.CompleteAsync(victim, end, Cancellation);
        double seconds = clock.Elapsed.TotalSeconds;

        // What was copied, not what is empty log files made for later: those of a copy that was rebuilt are.
        double megabytes = Math.Max(1, PagesIn(folder)) / 1e6;
        Say($"repaired after {seconds:0.0} s");
        var (disk, loopback) = await TransferProbe.MeasureAsync(Math.Min((long)mib << 20, 1L << 30), folder, Cancellation);
        Report.Add("repair", "MB/s", megabytes / seconds, Math.Min(disk, loopback), disk < loopback ? "sequential durable writes to this disk" : "one TCP stream over loopback");
        Report.AddPart("repair", "time until it is whole", "s", seconds, null, label: "rebuild time");
        Report.AddPart("repair", "pages copied", "MB", megabytes, null);
        Report.AddPart("repair", "disk", "MB/s", null, disk);
        Report.AddPart("repair", "loopback", "MB/s", null, loopback);
        Report.Notes.Add("MB are 10^6 bytes of the compressed page store on disk; the time includes the start of the process.");
    }

    /// <summary>Bytes of the page stores below a folder.</summary>
    public static long PagesIn(string folder) =>
        Directory.EnumerateDirectories(folder, "pages-*", SearchOption.AllDirectories).Sum(BytesIn);

    /// <summary>Bytes of all files below a folder. Files and stores may be replaced meanwhile.</summary>
    public static long BytesIn(string folder)
    {
        try
        {
            return new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
        }
        catch (DirectoryNotFoundException)
        {
            return 0;
        }
    }
}
