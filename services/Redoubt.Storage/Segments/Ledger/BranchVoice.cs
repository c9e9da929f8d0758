namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Whether a disk votes in one group of a branch: the rule of docs/decisions/0143.</summary>
/// <param name="Root">The disk's membership in the root, which gives the vote its disk id and generation.</param>
/// <param name="Obstacle">Why the disk can neither vote nor join now; null: nothing prevents it.</param>
internal sealed record BranchVoice(RootSeat Root, bool Votes, string? Obstacle)
{
    /// <summary>True when it does not vote, and joining is all that it lacks.</summary>
    public bool MayJoin => !Votes && Obstacle is null;

    /// <param name="made">The generation under which the branch was made.</param>
    public static BranchVoice Of(RootSeat root, BranchStanding standing, ulong made)
    {
        // Until its present term began, another disk may have voted in its place. A founder's term is as old as the branch.
        ulong needed = Math.Max(root.Since <= made ? 0 : root.Since, standing.RejoinsFrom);
        string? obstacle = !root.Votes ? "joining: this disk joins the cluster's volume first"
            : root.Generation < made ? $"joining: waits for configuration {made}, under which the branch was created"
            : root.Generation < needed ? "the branch's folder was lost: waits for a new configuration from the operator or the supervisor"
            : null;
        return new BranchVoice(root, obstacle is null && standing.JoinedUnder >= needed, obstacle);
    }
}
