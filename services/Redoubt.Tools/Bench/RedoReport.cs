using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Verify.Bench;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>Redo beside PostgreSQL's own recovery of the same log.</summary>
internal static class RedoReport
{
    public static async Task<BenchReport> RunAsync(int major, int rounds, Action<string> progress, CancellationToken cancellation)
    {
        string bin = await PostgresBinaries.EnsureAsync(major, progress, cancellation);
        RedoBenchResult result;
        try
        {
            result = await RedoBench.RunAsync((PgVersion)major, bin, rounds, progress, cancellation);
        }
        catch (Exception e) when (e is StockPostgresException or WalFormatException or RedoException)
        {
            throw new CliException(e.Message);
        }

        const double mega = 1e6;
        string peer = $"stock {major}, recovery of the same WAL";
        double bytes = result.Bytes / mega;
        double changes = result.BlockChanges;
        var report = new BenchReport("redo") { Build = "redo library inside the command line (.NET runtime)" };
        report.Add("read records, one core", "MB/s", bytes / result.ReadSeconds);
        report.Add("decode into block changes, one core", "MB/s", bytes / result.SplitSeconds, bytes / result.PostgresSeconds, peer);
        report.Add(
            "decode into block changes, one core", "changes/s", changes / result.SplitSeconds, changes / result.PostgresSeconds, peer);
        report.Add("allocated on the decode path", "bytes/record", Math.Round(result.AllocatedPerRecord, 1));
        report.Add("decode and apply, all cores", "MB/s", bytes / result.ApplySeconds, bytes / result.PostgresSeconds, peer);
        report.Add("decode and apply, all cores", "changes/s", changes / result.ApplySeconds, changes / result.PostgresSeconds, peer);
        report.Add("decode and apply, per core", "changes/s", changes / result.ApplySeconds / Environment.ProcessorCount);
        report.Add("the whole log", "s", result.ApplySeconds, result.PostgresSeconds, peer, label: "total redo time");
        report.Add("the whole log, processor time of all threads", "s", result.ApplyCpuSeconds, result.PostgresCpuSeconds, peer,
            label: "total CPU time, all threads");
        report.Notes.Add($"{bytes:N0} MB of WAL, {result.Records:N0} records, {changes:N0} block changes; "
            + "full_page_writes off, as Redoubt's computes run.");
        return report;
    }
}
