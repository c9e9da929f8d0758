using System.Diagnostics;
using Redoubt.Archive;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>The requests that a cluster and its follower make of the store, counted at the store and scaled to 30 days.</summary>
internal static class RequestsBench
{
    private const string Source = "source";
    private const string Follower = "follower";
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);
    private static readonly TimeSpan CommitEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>PostgreSQL logs its running transactions once more, up to 15 s after the last commit.</summary>
    private static readonly TimeSpan LastRecordAfter = TimeSpan.FromSeconds(17);

    public static async Task RunAsync(BenchOptions options, ArchiveBenchOptions own, BenchReport report, CancellationToken cancellation)
    {
        await using var store = new DelayedS3(own.Latency);
        await using var source = await BenchCluster.StartAsync(options, cancellation, archive: store.UrlFor(Source));
        var archive = new VolumeArchive(store.Objects, new ObjectSeal(), source.Volume.ToString("D"));
        await ArchiveBench.CaughtUpAsync(archive, source, cancellation);
        await BenchSql.ExecuteAsync(source.ConnectionString, "CREATE TABLE commits (at timestamptz)", cancellation);
        await BenchSql.ExecuteAsync(source.ConnectionString, "CHECKPOINT", cancellation);
        await ArchiveBench.CaughtUpAsync(archive, source, cancellation);
        var checkpoint = await new RestorePlanner(archive).AtCheckpointAsync(cancellation);
        await using var follower =
            await BenchCluster.RestoreAsync(options, store.UrlFor(Follower), cancellation, checkpoint, follows: true);
        await follower.WholeAsync(cancellation);

        await CountAsync("busy", () => BenchSql.ExecuteAsync(source.ConnectionString, "INSERT INTO commits VALUES (now())", cancellation));
        options.Say("waiting until the standby cluster polls less often");
        await Task.Delay(LastRecordAfter + ListingPace.IdleAfter, cancellation);
        await CountAsync("idle", () => Task.CompletedTask);
        report.Notes.Add($"Requests were counted for {options.Seconds} s each; busy is ten commits per second. Merging begins after "
            + $"{2 * LogMerger.DefaultRunLength} objects and adds a GET and a DELETE for each small one; a shorter count misses it.");

        async Task CountAsync(string state, Func<Task> work)
        {
            options.Say($"counting requests for {options.Seconds} s, {state}");
            var (bySource, byFollower, clock) = (store.RequestsOf(Source), store.RequestsOf(Follower), Stopwatch.StartNew());
            while (clock.Elapsed.TotalSeconds < options.Seconds)
            {
                await Task.WhenAll(work(), Task.Delay(CommitEvery, cancellation));
            }

            double scale = Month / clock.Elapsed;
            report.Add($"requests per month, {state} cluster", "requests", Math.Round((store.RequestsOf(Source) - bySource) * scale));
            report.Add(
                $"requests per month, standby cluster ({state})",
                "requests",
                Math.Round((store.RequestsOf(Follower) - byFollower) * scale));
        }
    }
}
