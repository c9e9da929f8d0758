using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Archive.Stores;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>A restore of what an archive holds a fixed time after a bulk load, whether a base backup has followed or not.</summary>
internal static class BulkLoadBench
{
    public static async Task RunAsync(BenchOptions options, ArchiveBenchOptions own, BenchReport report, CancellationToken cancellation)
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-bench-archive-").FullName, url = $"file://{folder}";
        try
        {
            using var store = ObjectStores.Open(url);
            RestorePoint point;
            double without;
            options.Say("starting a cluster without an archive");
            await using (var plain = await BenchCluster.StartAsync(options, cancellation))
            {
                without = await LoadAsync(options, plain, cancellation);
            }

            await using (var cluster = await BenchCluster.StartAsync(options, cancellation, archive: url))
            {
                var archive = new VolumeArchive(store, new ObjectSeal(), cluster.Volume.ToString("D"));
                await ArchiveBench.CaughtUpAsync(archive, cluster, cancellation);
                double with = await LoadAsync(options, cluster, cancellation);
                report.Add("COPY with an archive", "MB/s", with, without, "without an archive");
                var waited = Task.Delay(own.AfterLoad, cancellation);
                report.Notes.Add(await BacklogAsync(archive, cluster, cancellation));
                options.Say($"waiting {own.AfterLoad.TotalSeconds:0} s");
                await Task.WhenAll(waited, ArchiveBench.CaughtUpAsync(archive, cluster, cancellation));
                point = await new RestorePlanner(archive).EndAsync(cancellation);
            }

            options.Say("restoring a cluster from the archive as of the end of that wait");
            var clock = Stopwatch.StartNew();
            await using var restored = await BenchCluster.RestoreAsync(options, url, cancellation, point);
            await BenchSql.ExecuteAsync(restored.ConnectionString, "SELECT * FROM load LIMIT 1", cancellation);
            var estimate = new RestoreEstimate(0, (long)(point.At - point.Base.At), TimeSpan.Zero) { LocalCopies = options.Copies };
            report.Add(
                $"restore {own.AfterLoad.TotalSeconds:0} s after a load of {options.MiB[0]} MiB",
                "s",
                clock.Elapsed.TotalSeconds,
                estimate.Seconds,
                "estimate in the status");
            report.Notes.Add($"After the load, {estimate.LogBytes / 1e6:0} MB of WAL followed the newest base backup.");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <returns>MB of table pages a second.</returns>
    private static async Task<double> LoadAsync(BenchOptions options, BenchCluster cluster, CancellationToken cancellation)
    {
        var (bytes, clock) = ((long)options.MiB[0] << 20, Stopwatch.StartNew());
        await ArchiveBench.LoadAsync(options, cluster, bytes, cancellation);
        return bytes / 1e6 / clock.Elapsed.TotalSeconds;
    }

    /// <summary>Says how far the archive has kept up with the load.</summary>
    private static async Task<string> BacklogAsync(VolumeArchive archive, BenchCluster cluster, CancellationToken cancellation)
    {
        double end = await BenchSql.LogEndAsync(cluster.ConnectionString, cancellation);
        var archived = await new RestorePlanner(archive).EndAsync(cancellation);
        return $"When the load ended, the archive lacked {Math.Max(0, end - archived.At) / 1e6:0} MB of WAL, "
            + $"and its newest base backup was {Math.Max(0, end - archived.Base.At) / 1e6:0} MB behind.";
    }
}
