using System.Diagnostics;
using Redoubt.Archive;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>Counts the requests of a cluster and of its standby cluster at the object store, and scales them to 30 days.</summary>
internal sealed class RequestsBench(BenchRun run, TimeSpan latency) : Measurement(run)
{
    private const string Source = "source";
    private const string Follower = "follower";
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);
    private static readonly TimeSpan CommitEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>PostgreSQL logs its running transactions once more, up to 15 s after the last commit.</summary>
    private static readonly TimeSpan LastRecordAfter = TimeSpan.FromSeconds(17);

    public async Task RunAsync()
    {
        await using var store = new DelayedS3(latency);
        await using var source = await StartRedoubtAsync(archive: store.UrlFor(Source));
        var archive = new VolumeArchive(store.Objects, new ObjectSeal(), source.Volume.ToString("D"));
        await ArchiveBench.CaughtUpAsync(archive, source, Cancellation);
        await ExecuteAsync(source, "CREATE TABLE commits (at timestamptz)");
        await ExecuteAsync(source, "CHECKPOINT");
        await ArchiveBench.CaughtUpAsync(archive, source, Cancellation);
        var checkpoint = await new RestorePlanner(archive).AtCheckpointAsync(Cancellation);
        await using var follower =
            await BenchCluster.RestoreAsync(Options, store.UrlFor(Follower), Cancellation, checkpoint, follows: true);
        await follower.WholeAsync(Cancellation);

        await CountAsync("busy", () => ExecuteAsync(source, "INSERT INTO commits VALUES (now())"));
        Say("waiting until the standby cluster polls less often");
        await Task.Delay(LastRecordAfter + ListingPace.IdleAfter, Cancellation);
        await CountAsync("idle", () => Task.CompletedTask);
        Report.Notes.Add($"Requests were counted for {Options.Seconds} s each; busy is ten commits per second. Merging begins after "
            + $"{2 * LogMerger.DefaultRunLength} objects and adds a GET and a DELETE for each small one; a shorter count misses it.");

        async Task CountAsync(string state, Func<Task> work)
        {
            Say($"counting requests for {Options.Seconds} s, {state}");
            long bySource = store.RequestsOf(Source), byFollower = store.RequestsOf(Follower);
            var clock = Stopwatch.StartNew();
            while (clock.Elapsed.TotalSeconds < Options.Seconds)
            {
                await Task.WhenAll(work(), Task.Delay(CommitEvery, Cancellation));
            }

            double scale = Month / clock.Elapsed;
            Report.Add($"requests per month, {state} cluster", "requests", Math.Round((store.RequestsOf(Source) - bySource) * scale));
            Report.Add(
                $"requests per month, standby cluster ({state})",
                "requests",
                Math.Round((store.RequestsOf(Follower) - byFollower) * scale));
        }
    }
}
