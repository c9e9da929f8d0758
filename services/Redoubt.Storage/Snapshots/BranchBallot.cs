namespace Redoubt.Storage.Snapshots;

/// <summary>A copy's state in the decision on one entry: that of an acceptor in single-decree Paxos (docs/decisions/0154).</summary>
/// <param name="Promised">It votes in no lower ballot.</param>
/// <param name="Number">The highest ballot whose verdict it knows. The request that made the entry has ballot 0.</param>
internal readonly record struct BranchBallot(ulong Promised, ulong Number, BranchVerdict Verdict)
{
    /// <summary>The vote that is asked for in a ballot.</summary>
    public static BranchBallot For(ulong number, BranchVerdict verdict) => new(number, number, verdict);

    /// <summary>With what another copy knows. A ballot has one verdict, so hearing of it is as good as having voted.</summary>
    public BranchBallot Join(BranchBallot other) =>
        ((other.Number, other.Verdict).CompareTo((Number, Verdict)) > 0 ? other : this) with
        {
            Promised = Math.Max(Promised, other.Promised),
        };
}
