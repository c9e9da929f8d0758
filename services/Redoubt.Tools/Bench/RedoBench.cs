using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Verify.Bench;
using Redoubt.Verify.Pages;
using Redoubt.Verify.Workloads;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>Decodes a stock server's WAL on one core and applies it on all cores, against that server's own crash recovery.</summary>
internal sealed partial class RedoBench(BenchRun run) : Measurement(run)
{
    private const int LeastPasses = 3;

    /// <summary>By then the hot methods are fully optimized, as they are in a service that runs for more than seconds.</summary>
    private static readonly TimeSpan LeastTime = TimeSpan.FromSeconds(2);

    private static readonly NumberOption Postgres =
        new("--postgres", "PostgreSQL major version of both sides: 17, 18 or 19.", 17, Most: 19, Least: 17);

    private static readonly NumberOption Rounds =
        new("--rounds", "Size of the WAL, in rounds of 200 transactions with ten changes each.", 1000, Most: 1_000_000);

    private static readonly Dictionary<string, string> Settings = new(VerifyRedo.Base(fullPageWrites: "off"))
    {
        ["log_min_messages"] = "log",
        ["track_commit_timestamp"] = "off",
        ["wal_level"] = "replica",
        ["max_wal_size"] = "100GB",
        ["checkpoint_timeout"] = "1d",
        ["autovacuum"] = "off",
        ["wal_keep_size"] = "100GB",
        ["log_timezone"] = "UTC",
    };

    public static Benchmark Declaration => new("redo", run => new RedoBench(run).RunAsync())
    {
        Summary = "Measure WAL decoding and redo, against stock recovery.",
        Example = "-o json",
        Options = [Postgres, Rounds],
        StartsSides = false,
    };

    private PgVersion Version => (PgVersion)Value(Postgres);

    public async Task RunAsync()
    {
        string bin = await PostgresBinaries.EnsureAsync(Value(Postgres), Say, Cancellation);
        using var scratch = new TempFolder("redoubt-bench-", isShared: true);
        await using var primary = new StockPostgres(Version, bin, Path.Combine(scratch.Path, "p"));
        await using var start = new StockPostgres(Version, bin, Path.Combine(scratch.Path, "s"));

        Say("generating WAL");
        await primary.InitDbAsync(checksums: false, Cancellation);
        start.CopyDataFrom(primary.DataFolder);
        await primary.StartAsync(Settings, Cancellation);
        await BuiltInWorkload.RunScriptAsync(primary, "bench", new() { ["rounds"] = $"{Value(Rounds)}" }, "postgres", Cancellation);
        await primary.StopAsync(fast: true, Cancellation);
        try
        {
            await MeasureAsync(primary, start, scratch.Path);
        }
        catch (Exception e) when (e is WalFormatException or RedoException)
        {
            throw new CliException(e.Message);
        }
    }

    /// <summary>The least wall-clock and CPU time of several passes: the fastest pass has met the fewest other programs.</summary>
    private static (double Seconds, double CpuSeconds) Best(Func<(double Seconds, double CpuSeconds)> pass)
    {
        List<(double Seconds, double CpuSeconds)> passes = [];
        for (var clock = Stopwatch.StartNew(); passes.Count < LeastPasses || clock.Elapsed < LeastTime;)
        {
            passes.Add(pass());
        }

        return (passes.Min(each => each.Seconds), passes.Min(each => each.CpuSeconds));
    }

    private static (double Seconds, double CpuSeconds) Time(Action work)
    {
        var cpu = Environment.CpuUsage.TotalTime;
        var clock = Stopwatch.StartNew();
        work();
        return (clock.Elapsed.TotalSeconds, (Environment.CpuUsage.TotalTime - cpu).TotalSeconds);
    }

    [GeneratedRegex(@"redo done at \S+ system usage: CPU: user: ([0-9.]+) s, system: ([0-9.]+) s, elapsed: ([0-9.]+) s")]
    private static partial Regex RedoDone();

    /// <summary>Measures the stopped primary's WAL. <paramref name="start"/> has the primary's data from before that WAL.</summary>
    private async Task MeasureAsync(StockPostgres primary, StockPostgres start, string scratch)
    {
        var version = Version;
        var first = VerifyRedo.ReadControl(start);
        var end = VerifyRedo.ReadControl(primary).Lsn;
        double megabytes = (end - first.Lsn) / 1e6;
        long records = 0, changes = 0, allocated = 0;

        Say($"reading {(end - first.Lsn) >> 20:N0} MiB of WAL");
        double read = Best(() =>
        {
            records = 0;
            return Time(() => ReadWal((in _) => records++));
        }).Seconds;

        Say("decoding the WAL into block changes");
        double split = Best(() =>
        {
            var control = VerifyRedo.ReadControl(start);
            long[] counts = [0];
            long before = GC.GetAllocatedBytesForCurrentThread();
            var time = Time(() => ReadWal((in record) =>
            {
                var sink = new BlocksOnly<CountingSink>(new CountingSink(counts));
                RecordSplitter.Split(version, record, control, ref sink);
                control.Apply(version, record);
            }));
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            changes = counts[0];
            return time;
        }).Seconds;

        Say("applying the WAL");
        var (apply, applyCpu) = Best(() =>
        {
            using var redo = new ParallelRedo(
                version, () => VerifyRedo.ReadControl(start), start.DataFolder, scratch, Environment.ProcessorCount);
            return Time(() => redo.Run(ReadWal));
        });

        Say("replaying the WAL with stock PostgreSQL");
        var (stock, stockCpu) = await RecoverAsync(primary, start);
        string peer = $"stock {Value(Postgres)}, recovery of the same WAL";
        Report.Build = "redo library inside the command line (.NET runtime)";
        Report.Add("read records, one core", "MB/s", megabytes / read);
        Report.Add("decode into block changes, one core", "MB/s", megabytes / split, megabytes / stock, peer);
        Report.Add("decode into block changes, one core", "changes/s", changes / split, changes / stock, peer);
        Report.Add("allocated on the decode path", "bytes/record", Math.Round((double)allocated / records, 1));
        Report.Add("decode and apply, all cores", "MB/s", megabytes / apply, megabytes / stock, peer);
        Report.Add("decode and apply, all cores", "changes/s", changes / apply, changes / stock, peer);
        Report.Add("decode and apply, per core", "changes/s", changes / apply / Environment.ProcessorCount);
        Report.Add("the whole log", "s", apply, stock, peer, label: "total redo time");
        Report.Add("the whole log, processor time of all threads", "s", applyCpu, stockCpu, peer, label: "total CPU time, all threads");
        Report.Notes.Add($"{megabytes:N0} MB of WAL, {records:N0} records, {changes:N0} block changes; "
            + "full_page_writes off, as Redoubt's computes run.");

        void ReadWal(RecordHandler handler)
        {
            using var follower = new WalFollower(primary, first, handler, bufferBytes: 256 << 10);
            follower.ReadTo(end);
        }
    }

    /// <summary>Gives a server the primary's WAL as if it had crashed at its end, and reads the times of its recovery.</summary>
    private async Task<(double Seconds, double CpuSeconds)> RecoverAsync(StockPostgres primary, StockPostgres crashed)
    {
        crashed.CopyWalFrom(primary);
        string path = Path.Combine(crashed.DataFolder, "global", "pg_control");
        byte[] control = await File.ReadAllBytesAsync(path, Cancellation);
        ControlFile.SetState(control, ControlFile.InProduction);
        await File.WriteAllBytesAsync(path, control, Cancellation);
        crashed.OwnData();
        await crashed.StartAsync(Settings, Cancellation, waitForConnections: false);

        var done = Match.Empty;
        _ = await Polling.UntilAsync(HasEndedAsync, TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(15), Cancellation);
        if (!done.Success)
        {
            throw new CliException("The stock server did not finish its recovery", $"see {crashed.LogFile}.");
        }

        return (Seconds(3), Seconds(1) + Seconds(2));

        async Task<bool> HasEndedAsync()
        {
            done = RedoDone().Match(await File.ReadAllTextAsync(crashed.LogFile, Cancellation));
            return done.Success || crashed.ProcessId == 0;
        }

        double Seconds(int group) => double.Parse(done.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }
}
