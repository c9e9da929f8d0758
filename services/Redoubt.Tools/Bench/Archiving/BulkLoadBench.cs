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
            await using (var cluster = await BenchCluster.StartAsync(options, cancellation, archive: url))
            {
                var archive = new VolumeArchive(store, new ObjectSeal(), cluster.Volume.ToString("D"));
                await ArchiveBench.CaughtUpAsync(archive, cluster, cancellation);
                await ArchiveBench.LoadAsync(options, cluster, (long)options.MiB[0] << 20, cancellation);
                options.Say($"waiting {own.AfterLoad.TotalSeconds:0} s");
                await Task.WhenAll(Task.Delay(own.AfterLoad, cancellation), ArchiveBench.CaughtUpAsync(archive, cluster, cancellation));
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
}
