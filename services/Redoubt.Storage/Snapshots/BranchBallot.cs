namespace Redoubt.Storage.Snapshots;

/// <summary>A copy's acceptor state in the single-decree Paxos that decides one catalog entry (docs/decisions/0154).</summary>
/// <param name="Promised">It votes in no lower ballot.</param>
/// <param name="Number">The highest ballot whose verdict it knows. The request that made the entry has ballot 0.</param>
internal readonly record struct BranchBallot(ulong Promised, ulong Number, BranchVerdict Verdict)
{
    public static BranchBallot For(ulong number, BranchVerdict verdict) => new(number, number, verdict);

    /// <summary>Merges another copy's state. A ballot has one verdict, so learning it is as good as having voted.</summary>
    public BranchBallot Join(BranchBallot other) =>
        ((other.Number, other.Verdict).CompareTo((Number, Verdict)) > 0 ? other : this) with
        {
            Promised = Math.Max(Promised, other.Promised),
        };
}
