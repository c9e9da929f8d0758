using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Supervision;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>
/// <c>archive check --restore</c>: restores the end of an archive into a scratch cluster with one copy, and removes it.
/// The supervisor runs in this process, so the cluster's processes end with it.
/// </summary>
internal static class TestRestore
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>A restore of any size goes on while it advances, and fails when it has not for this long.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(15);

    /// <summary>The same, while storage names a reason why it cannot go on.</summary>
    private static readonly TimeSpan ProblemTimeout = TimeSpan.FromMinutes(1);

    /// <param name="archive">What is restored.</param>
    /// <param name="source">The cluster that writes it, whose parameters PostgreSQL gets; null: unknown.</param>
    /// <param name="cancellation">Stops and removes the scratch cluster.</param>
    public static async Task<TestRestoreResult> RunAsync(ArchiveLocator archive, ClusterSpec? source, CancellationToken cancellation)
    {
        var point = await archive.AskAsync(found => new RestorePlanner(found).EndAsync(cancellation));
        var wanted = new ClusterSpec { Name = "verify", Volume = Guid.NewGuid(), Port = FreePorts.Take(1)[0] };
        wanted = source is null ? wanted
            : wanted with { Parameters = SynchronousStandbys.Without(source.Parameters), CacheSizeMb = source.CacheSizeMb };
        var spec = ArchiveRestore.Of(wanted, archive, point, follows: false) with { Copies = 1 };

        using var scratch = ScratchFolder.Create();
        await Prerequisites.PrepareAsync(spec, scratch.Paths, Console.Error.WriteLine, cancellation);
        var clock = Stopwatch.StartNew();
        ArchiveRestore.Write(scratch.Paths, spec, archive, point);
        await using var supervisor = await Supervisor.StartAsync(spec, scratch.Paths, _ => { }, cancellation);
        string? problem = await WaitAsync(supervisor, cancellation);
        return new TestRestoreResult(
            new Lsn(point.At).ToString(),
            point.Time == 0 ? null : ArchiveRestore.Show(point.Time),
            Math.Round(clock.Elapsed.TotalSeconds, 1),
            problem);
    }

    /// <returns>Why the restore failed; null once PostgreSQL accepts connections and storage has all pages.</returns>
    private static async Task<string?> WaitAsync(Supervisor supervisor, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(PollPeriod);
        var unchanged = Stopwatch.StartNew();
        var told = Stopwatch.StartNew();
        var seeding = new SeedingWatch();
        long mostPages = 0;
        while (true)
        {
            await timer.WaitForNextTickAsync(cancellation);
            var status = await supervisor.StatusAsync();
            var segments = status.Processes.SelectMany(process => process.Segments ?? []).ToList();
            var copying = segments.Select(segment => segment.Hydrating).OfType<HydrationReport>().ToList();
            if (status.Phase == ClusterPhases.Failed)
            {
                return status.Message ?? "a process of the scratch cluster cannot start";
            }

            if (status.Phase == ClusterPhases.Ready && segments.Count > 0 && copying.Count == 0)
            {
                return null;
            }

            long pages = copying.Sum(report => report.Pages);
            if (seeding.HasAdvanced(status) || pages > mostPages)
            {
                mostPages = Math.Max(mostPages, pages);
                unchanged.Restart();
            }

            string? problem = copying.Select(report => report.Problem).Concat(status.Processes.Select(process => process.Seeding?.Problem))
                .FirstOrDefault(text => text is not null);
            string state = problem ?? (status.Phase == ClusterPhases.Ready
                ? $"{pages} of {copying.Sum(report => report.Of)} pages copied"
                : status.Message ?? status.Phase);
            if (unchanged.Elapsed > (problem is null ? StallTimeout : ProblemTimeout))
            {
                return $"it made no progress for {unchanged.Elapsed.TotalMinutes:0} min: {state}";
            }

            if (told.Elapsed > TimeSpan.FromSeconds(10))
            {
                told.Restart();
                await Console.Error.WriteLineAsync($"restoring: {state}");
            }
        }
    }
}
