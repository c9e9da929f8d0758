using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Verify.Bench;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>Redo beside PostgreSQL's own recovery of the same log.</summary>
internal sealed class RedoReport(BenchRun run) : Measurement(run)
{
    private static readonly NumberOption Postgres =
        new("--postgres", "PostgreSQL major version of both sides: 17, 18 or 19.", 17, Most: 18, Least: 17);

    private static readonly NumberOption Rounds =
        new("--rounds", "Size of the WAL, in rounds of 200 transactions with ten changes each.", 1000, Most: 1_000_000);

    public static Benchmark Declaration => new("redo", run => new RedoReport(run).RunAsync())
    {
        Summary = "Measure WAL decoding and redo, against stock recovery.",
        Example = "-o json",
        Options = [Postgres, Rounds],
        StartsSides = false,
    };

    public async Task RunAsync()
    {
        int major = Value(Postgres);
        string bin = await PostgresBinaries.EnsureAsync(major, Say, Cancellation);
        RedoBenchResult result;
        try
        {
            result = await RedoBench.RunAsync((PgVersion)major, bin, Value(Rounds), Say, Cancellation);
        }
        catch (Exception e) when (e is StockPostgresException or WalFormatException or RedoException)
        {
            throw new CliException(e.Message);
        }

        const double mega = 1e6;
        string peer = $"stock {major}, recovery of the same WAL";
        double bytes = result.Bytes / mega;
        double changes = result.BlockChanges;
        Report.Build = "redo library inside the command line (.NET runtime)";
        Report.Add("read records, one core", "MB/s", bytes / result.ReadSeconds);
        Report.Add("decode into block changes, one core", "MB/s", bytes / result.SplitSeconds, bytes / result.PostgresSeconds, peer);
        Report.Add(
            "decode into block changes, one core", "changes/s", changes / result.SplitSeconds, changes / result.PostgresSeconds, peer);
        Report.Add("allocated on the decode path", "bytes/record", Math.Round(result.AllocatedPerRecord, 1));
        Report.Add("decode and apply, all cores", "MB/s", bytes / result.ApplySeconds, bytes / result.PostgresSeconds, peer);
        Report.Add("decode and apply, all cores", "changes/s", changes / result.ApplySeconds, changes / result.PostgresSeconds, peer);
        Report.Add("decode and apply, per core", "changes/s", changes / result.ApplySeconds / Environment.ProcessorCount);
        Report.Add("the whole log", "s", result.ApplySeconds, result.PostgresSeconds, peer, label: "total redo time");
        Report.Add("the whole log, processor time of all threads", "s", result.ApplyCpuSeconds, result.PostgresCpuSeconds, peer,
            label: "total CPU time, all threads");
        Report.Notes.Add($"{bytes:N0} MB of WAL, {result.Records:N0} records, {changes:N0} block changes; "
            + "full_page_writes off, as Redoubt's computes run.");
    }
}
