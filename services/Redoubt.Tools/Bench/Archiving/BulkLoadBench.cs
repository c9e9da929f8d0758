using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Verify;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>Measures a restore of the archive as it is a fixed time after a bulk load, whether or not a base backup has followed.</summary>
internal sealed class BulkLoadBench(BenchRun run, int mib, TimeSpan afterLoad) : Measurement(run)
{
    public async Task RunAsync()
    {
        using var folder = new TempFolder("redoubt-bench-archive-");
        using var store = ObjectStores.Open(folder.Url);
        RestorePoint point;
        double without;
        Say("starting a cluster without an archive");
        await using (var plain = await StartRedoubtAsync())
        {
            without = await LoadAsync(plain);
        }

        await using (var cluster = await StartRedoubtAsync(archive: folder.Url))
        {
            var archive = new VolumeArchive(store, new ObjectSeal(), cluster.Volume.ToString("D"));
            await ArchiveBench.CaughtUpAsync(archive, cluster, Cancellation);
            double with = await LoadAsync(cluster);
            Report.Add("COPY with an archive", "MB/s", with, without, "without an archive");
            var waited = Task.Delay(afterLoad, Cancellation);
            Report.Notes.Add(await BacklogAsync(archive, cluster));
            Say($"waiting {afterLoad.TotalSeconds:0} s");
            await Task.WhenAll(waited, ArchiveBench.CaughtUpAsync(archive, cluster, Cancellation));
            point = await new RestorePlanner(archive).EndAsync(Cancellation);
        }

        Say("restoring a cluster from the archive as of the end of that wait");
        var clock = Stopwatch.StartNew();
        await using var restored = await BenchCluster.RestoreAsync(Options, folder.Url, Cancellation, point);
        await ExecuteAsync(restored, "SELECT * FROM load LIMIT 1");
        var estimate = new RestoreEstimate(0, (long)(point.At - point.Base.At), TimeSpan.Zero) { LocalCopies = Options.Copies };
        Report.Add(
            $"restore {afterLoad.TotalSeconds:0} s after a load of {mib} MiB",
            "s",
            clock.Elapsed.TotalSeconds,
            estimate.Seconds,
            "estimate in the status");
        Report.Notes.Add($"After the load, {estimate.LogBytes / 1e6:0} MB of WAL followed the newest base backup.");
    }

    /// <returns>The rate of the load, in MB of table pages per second.</returns>
    private async Task<double> LoadAsync(BenchCluster cluster)
    {
        long bytes = (long)mib << 20;
        var clock = Stopwatch.StartNew();
        await ArchiveBench.LoadAsync(Options, cluster, bytes, Cancellation);
        return bytes / 1e6 / clock.Elapsed.TotalSeconds;
    }

    /// <summary>A note on how far the archive has kept up with the load.</summary>
    private async Task<string> BacklogAsync(VolumeArchive archive, BenchCluster cluster)
    {
        double end = await LogEndAsync(cluster);
        var archived = await new RestorePlanner(archive).EndAsync(Cancellation);
        return $"When the load ended, the archive lacked {Math.Max(0, end - archived.At) / 1e6:0} MB of WAL, "
            + $"and its newest base backup was {Math.Max(0, end - archived.Base.At) / 1e6:0} MB behind.";
    }
}
