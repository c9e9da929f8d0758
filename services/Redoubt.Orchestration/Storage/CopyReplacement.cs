namespace Redoubt.Orchestration.Storage;

/// <summary>
/// The workflow that gives a copy a new disk, rebuilt from the others (docs/decisions/0115). The old disk is given up only when that loses
/// nothing: once its successor is the member, or, if the two cannot run side by side, while the other copies have everything.
/// </summary>
internal static class CopyReplacement
{
    /// <summary>What is recorded. <see cref="Switched"/>: the cluster is made of the holder, and the copy's other disks are left.</summary>
    public enum Stage { None, Wanted, Started, Switched }

    /// <summary><see cref="Retire"/> gives the old disk up.</summary>
    public enum Step { Refuse, AwaitCopies, AwaitBranches, Record, StartSuccessor, AwaitMember, Switch, Retire }

    public static Step[] Plan(View view) => view switch
    {
        { Stage: Stage.None } => [],
        { Stage: Stage.Wanted, Others.Count: 0 } => [Step.Refuse],

        // The old disk must go first. If it serves, all other copies must be complete; if not, a write quorum of them is enough.
        { Stage: Stage.Wanted, HasRoomBeside: false }
            when view.Others.Count(c => c.IsComplete) < (view.Holder.Serves ? view.Others.Count : view.WriteQuorum) => [Step.AwaitCopies],
        { Stage: Stage.Wanted, HasRoomBeside: false, ArePagesSafe: false } => [Step.AwaitCopies],
        { Stage: Stage.Wanted } when (view.HasRoomBeside || view.Holder.Serves) && view.Others.Any(c => c.LacksBranches) =>
            [Step.AwaitBranches],
        { Stage: Stage.Wanted } => view.HasRoomBeside ? [Step.Record, Step.StartSuccessor] : [Step.Retire],
        { IsMember: false } => [Step.AwaitMember],
        { Stage: Stage.Started } => [Step.Switch],
        { Holder.LacksBranches: true } => [Step.AwaitBranches],
        _ => [Step.Retire],
    };

    /// <param name="Holder">The process that the cluster has for the copy: the successor after the switch.</param>
    /// <param name="HasRoomBeside">A successor runs while the old process does. Otherwise the new disk takes the old one's name.</param>
    /// <param name="IsMember">The successor, or after the switch the holder, is the member, and a write quorum has stored that.</param>
    /// <param name="ArePagesSafe">Two other copies have each shard of the holder, or its disk is lost already.</param>
    public sealed record View(
        Stage Stage, CopyView Holder, IReadOnlyList<CopyView> Others, int WriteQuorum, bool HasRoomBeside, bool IsMember = false,
        bool ArePagesSafe = true);
}
