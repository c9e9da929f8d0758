namespace Redoubt.Orchestration.Branches;

/// <summary>
/// The workflow that turns a branch into a cluster: the scripts run, clients are refused, the compute stops, and a snapshot is taken. The
/// branch stays closed while that cluster exists, so no commit is left behind in it.
/// </summary>
internal static class Detach
{
    /// <summary>The cluster that is made from the branch.</summary>
    public enum Copy { Gone, Copying, Complete }

    /// <summary><see cref="Reopen"/> first drops the snapshot, unless the cluster may come back.</summary>
    public enum Step { RunScripts, Close, StopCompute, TakeSnapshot, Finish, Reopen }

    public static Step[] Plan(View view) => view switch
    {
        { Copy: Copy.Gone } => view.IsClosed ? [Step.Reopen] : [],

        // The new cluster would not run them.
        { IsClosed: false } => view.AwaitsScripts ? [Step.RunScripts] : [Step.Close],

        // What the compute still commits must be in the snapshot, so its end is waited for, on a lost node too.
        { HasSnapshot: false } => view.HasCompute ? [Step.StopCompute] : [Step.TakeSnapshot],
        { Copy: Copy.Complete } => [Step.Finish],
        _ => [],
    };

    public sealed record View(Copy Copy, bool AwaitsScripts, bool IsClosed, bool HasCompute, bool HasSnapshot);
}
