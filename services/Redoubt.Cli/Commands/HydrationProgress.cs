using System.Diagnostics;
using System.Globalization;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary>How far a cluster that is made from a snapshot is: a bar on a terminal, now and then a line elsewhere.</summary>
internal static class HydrationProgress
{
    private const double PageMiB = 8.0 / 1024;
    private const int LineEveryPercent = 10;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(300);

    /// <summary>Until all pages are copied.</summary>
    public static async Task ShowAsync(Func<Task<ClusterStatus>> read, CancellationToken cancellation)
    {
        if (!AnsiConsole.Profile.Capabilities.Interactive)
        {
            await SayAsync(read, cancellation);
            return;
        }

        await AnsiConsole.Progress()
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new TransferSpeedColumn(), new RemainingTimeColumn())
            .StartAsync(async shown =>
            {
                var task = shown.AddTask("copying pages");
                await foreach (var (done, total) in FollowAsync(read, cancellation))
                {
                    (task.MaxValue, task.Value) = (total * PageMiB * 1024 * 1024, done * PageMiB * 1024 * 1024);
                }

                task.Value = task.MaxValue;
            });
    }

    private static async Task SayAsync(Func<Task<ClusterStatus>> read, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        (long first, long said) = (-1, -LineEveryPercent);
        await foreach (var (done, total) in FollowAsync(read, cancellation))
        {
            first = first < 0 ? done : first;
            long percent = 100 * done / total;
            if (percent >= said + LineEveryPercent)
            {
                double rate = (done - first) * PageMiB / Math.Max(0.001, clock.Elapsed.TotalSeconds);
                string left = rate > 0 ? string.Create(CultureInfo.InvariantCulture, $", {rate:0} MiB/s, {(total - done) * PageMiB / rate:0} s left") : "";
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"copying pages: {percent} % of {total * PageMiB:0} MiB on all copies{left}"));
                said = percent;
            }
        }

        Console.WriteLine("All pages are copied.");
    }

    /// <summary>Pages copied and pages in all, of all copies together, as long as any are missing.</summary>
    private static async IAsyncEnumerable<(long Done, long Total)> FollowAsync(
        Func<Task<ClusterStatus>> read, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        long total = 1;
        while (true)
        {
            var storage = (await read()).Processes.Where(p => p.Role == ProcessRoles.Storage).ToList();
            var segments = storage.SelectMany(p => p.Segments ?? []).ToList();
            if (segments.Count > 0 && storage.All(p => p is { State: ProcessStates.Ready, Segments.Count: > 0 }) && segments.All(s => s.Hydrating is null))
            {
                yield break;
            }

            // A segment that is done says nothing any more.
            var copying = segments.Select(s => s.Hydrating).OfType<HydrationReport>().ToList();
            total = Math.Max(total, copying.Sum(h => h.Of));
            yield return (Math.Clamp(total - copying.Sum(h => h.Of - h.Pages), 0, total), total);
            await Task.Delay(LookEvery, cancellation);
        }
    }
}
