using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Kept;

/// <summary>Compares the <see cref="Inventory"/> of a kept volume with the snapshots for which it is kept. No I/O.</summary>
/// <param name="copies">All, by index.</param>
/// <param name="snapshots">Their ids in storage, and the names that the user knows. Empty disks know of none.</param>
internal sealed class KeptHealth(IReadOnlyList<InventoryCopy> copies, int writeQuorum, IReadOnlyList<(string Id, string Name)> snapshots)
{
    private readonly Inventory _inventory = new(copies, writeQuorum);

    /// <summary>Every copy is a member and has its part of every snapshot.</summary>
    public bool IsWhole => Shortage is null && _inventory.IsWhole;

    /// <summary>Every copy has read all its data since its start, or does not scrub.</summary>
    public bool IsScrubbed => copies.All(copy => copy.Answers && copy.Segments.All(segment => segment.IsScrubbed != false));

    /// <summary>A write quorum of the copies is intact, which is enough to rebuild the others.</summary>
    public bool HasQuorum => copies.Count(copy => copy.IsIntact) >= writeQuorum;

    public IReadOnlyList<string> Lost => [.. snapshots.Where(snapshot => IsLost(snapshot.Id)).Select(snapshot => snapshot.Name)];

    /// <summary>The lost snapshots as rows of a status.</summary>
    public IEnumerable<HoldingStatus> LostRows(bool hasArchive) => snapshots.Where(snapshot => IsLost(snapshot.Id))
        .Select(lost => new Holding(HoldingKinds.Snapshot, lost.Id, lost.Name, [[]], [[]], [])
        {
            IsLost = true,
            IsBackedUp = hasArchive && _inventory.Root.IsLost,
        }.ToStatus());

    /// <summary>The fewest holders of any snapshot and shard.</summary>
    public int Holders => snapshots.Select(snapshot => HoldersOf(snapshot.Id)).Append(_inventory.Root.Holders).Min();

    /// <summary>What the volume lacks, as a clause for a message, or null if it lacks nothing.</summary>
    public string? Shortage
    {
        get
        {
            if (Lost is [_, ..] lost)
            {
                return $"{string.Join(", ", lost)} {(lost.Count == 1 ? "is" : "are")} lost: some pages are on no storage copy";
            }

            var troubles = copies.Select((copy, index) => (copy.Name, Trouble: TroubleOf(index))).Where(copy => copy.Trouble is not null)
                .GroupBy(copy => copy.Trouble, copy => copy.Name).Select(same => $"{string.Join(", ", same)}: {same.Key}").ToList();
            return troubles.Count > 0 ? string.Join("; ", troubles) : null;
        }
    }

    /// <summary>Counts the copies that can serve a snapshot now, in the shard that has the fewest.</summary>
    public int HoldersOf(string id) => _inventory.Find(id)?.Holders ?? 0;

    private bool IsLost(string id) => copies.All(copy => copy.Answers && copy.Segments.All(s => s.State != SegmentStates.Failed))
        && (_inventory.Root.IsLost || _inventory.Find(id) is null or { IsLost: true });

    private string? TroubleOf(int index) => copies[index] switch
    {
        { Answers: false } => "no answer",
        var copy when copy.Segments.FirstOrDefault(segment => segment.State != SegmentStates.Complete) is { } incomplete =>
            incomplete.Message is [_, ..] message ? message.TrimEnd('.') : "not complete",
        var copy when copy.Segments.Any(segment => segment.Membership is not (null or MembershipStates.Member)) => "not a member yet",
        _ => _inventory.Lacks(index) ? "a snapshot or a branch is incomplete" : null,
    };
}
