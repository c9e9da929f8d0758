using Redoubt.Control.Status;

namespace Redoubt.Orchestration.Branches;

/// <summary>
/// Decides when a branch has a compute: from when a client waits until it has slept for a while. A compute that ends is not replaced at
/// once. The next one starts when a client waits again, and its epoch fences the old one.
/// </summary>
internal static class BranchDemand
{
    /// <summary><see cref="Release"/> ends a compute that sleeps.</summary>
    public enum Step { Start, Keep, Release, Stop }

    public static Step[] Plan(View view) => view switch
    {
        { MayRun: false } => view.HasCompute ? [Step.Stop] : [],
        { HasCompute: false } => view.IsWanted ? [Step.Start] : [],
        { IsWanted: false, ReleaseIn.Ticks: <= 0 } => [Step.Release],
        _ => [Step.Keep],
    };

    /// <param name="MayRun">The branch has its volume, and is not closed to clients.</param>
    /// <param name="IsWanted">A client waits, or the scripts have to run.</param>
    /// <param name="Report">What the compute says now; null: it does not answer.</param>
    /// <param name="ReleaseAfter">How long it may sleep; null: for ever.</param>
    public sealed record View(bool MayRun, bool HasCompute, bool IsWanted, ComputeReport? Report, TimeSpan? ReleaseAfter)
    {
        /// <summary>Null: it does not sleep, is never released, or has unlogged tables that storage lacks.</summary>
        public TimeSpan? ReleaseIn => Report is { State: ProcessStates.Sleeping, SleepingMs: { } ms, UnsavedUnlogged: not true }
            ? ReleaseAfter - TimeSpan.FromMilliseconds(ms)
            : null;
    }
}
