namespace Redoubt.Control.Status;

/// <summary>What one copy has of a branch's own writes. Positions are bytes after the branch's pin, summed over the groups.</summary>
/// <param name="Shards">The shards that its page store has.</param>
/// <param name="WalStart">Where the WAL that it keeps begins.</param>
/// <param name="WalEnd">Up to where it has no gap.</param>
/// <param name="WalDurable">Up to where it knows the WAL to be on a write quorum.</param>
/// <param name="HasWriter">A compute sends it WAL.</param>
public sealed record BranchStoreReport(IReadOnlyList<int> Shards, long WalStart, long WalEnd, long WalDurable, bool HasWriter);
