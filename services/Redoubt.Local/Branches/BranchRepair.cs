using System.Diagnostics;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Branches;

/// <summary>A new disk joins the branches after the cluster. Until then they have one copy less, and no other disk is given up.</summary>
internal static class BranchRepair
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Waits until a storage process has all branches, or does not run.</summary>
    /// <exception cref="CliException">It makes no progress, or the cluster stops.</exception>
    public static async Task WaitAsync(ManagedProcess storage, StatusReader status, CancellationToken cancellation)
    {
        Control.Status.BranchesReport? before = null;
        for (var stalled = Stopwatch.StartNew(); await storage.IsKeptAliveAsync() && storage.Failure is null;)
        {
            var report = await status.AskStorageAsync(storage);
            if (report is { Branches: null or { Incomplete: 0 } })
            {
                return;
            }

            if (report?.Branches is { } now && (now.Incomplete, now.Bytes) != (before?.Incomplete, before?.Bytes))
            {
                before = now;
                stalled.Restart();
            }

            await Task.Delay(PollInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stalled.Elapsed > StallTimeout || cancellation.IsCancellationRequested)
            {
                string state = before is null ? "does not answer" : $"still lacks {Plural.Of(before.Incomplete, "branch", "branches")}";
                throw new CliException($"{storage.Is.Name} {state}, so no disk is given up; see ./redoubt logs {storage.Is.Name}");
            }
        }
    }
}
