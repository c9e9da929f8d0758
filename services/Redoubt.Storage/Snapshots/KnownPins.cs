using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Snapshots;

/// <summary>What the copies that answered know of pins.</summary>
/// <param name="groups">Groups of the volume.</param>
/// <param name="answers">Of copies.</param>
/// <param name="withBranches">False: the pins of branches are left out, which an older program tells whether asked or not.</param>
/// <param name="stream">Only the pin of the change stream with this slot counts; empty: no stream's does.</param>
internal sealed class KnownPins(
    int groups, IReadOnlyCollection<(int Copy, uint Group, SyncPinsReply Value)> answers, bool withBranches = false, string stream = "")
{
    private readonly ILookup<string, (uint Group, Pin Pin, Partitions Pages)> _byId = answers
        .SelectMany(a => a.Value.Pins, (a, pin) => (a.Group, Pin: pin, Pages: Partitions.AllBut(a.Value.AbsentPartitions)))
        .Where(p => withBranches || !p.Pin.Name.StartsWith(SnapshotPin.BranchPrefix, StringComparison.Ordinal))
        .Where(p => stream.Length > 0
            ? p.Pin.Name == SnapshotPin.StreamPrefix + stream
            : !p.Pin.Name.StartsWith(SnapshotPin.StreamPrefix, StringComparison.Ordinal))
        .ToLookup(p => p.Pin.Id);

    /// <summary>Pins that may be on a write quorum of every group, and that no copy knows to be deleted; one of each.</summary>
    public IEnumerable<Pin> InForce(VolumeShape shape)
    {
        foreach (var pin in Distinct(_ => true))
        {
            bool everywhere = Enumerable.Range(0, groups).All(g =>
                shape.Copies - answers.Count(a => a.Group == g) + _byId[pin.Id].Count(p => p.Group == g) >= shape.WriteQuorum);
            if (everywhere && !IsDeleted(pin.Id))
            {
                yield return pin;
            }
        }
    }

    /// <summary>
    /// The LSNs that the archive must be able to restore: of each snapshot and branch that any copy has in force, and none knows to be
    /// deleted. A deleted branch is in force until its last child is gone.
    /// </summary>
    public IReadOnlyList<ulong> NeededOfArchive() =>
    [
        .. _byId.Where(same => !IsDeleted(same.Key)).SelectMany(same => same, (_, p) => SnapshotPin.Of(p.Pin))
            .Where(pin => pin.HoldsData() || pin.IsOfBranch())
            .Select(pin => pin.Branch is { IsFromArchive: true } branch ? branch.PinnedAt : pin.At),
    ];

    /// <summary>Pins of a name that any copy has in force.</summary>
    public IEnumerable<Pin> AnywhereInForce(string name) => Distinct(p => p.Name == name);

    /// <summary>A group's pin; null when no copy of it answered with it.</summary>
    public Pin? Of(int group, string id) =>
        _byId[id].FirstOrDefault(p => p.Group == group && p.Pin.DeletedUnixMs == 0).Pin;

    /// <summary>Copies that can serve a snapshot, of the group and shard that has fewest.</summary>
    public int Holders(string id) => Enumerable.Range(0, groups).Min(g => Partitions.Shards.Min(
        shard => _byId[id].Count(p => p.Group == g && p.Pin.DeletedUnixMs == 0 && p.Pin.Held && p.Pages.Covers(shard))));

    /// <summary>Copies that have the versions of a pin for their own pages, and so take another one there; of the group that has fewest.</summary>
    public int Keepers(string id) => Enumerable.Range(0, groups).Min(g => _byId[id].Count(p => p.Group == g && p.Pin is { DeletedUnixMs: 0, Held: true }));

    private IEnumerable<Pin> Distinct(Func<Pin, bool> which) =>
        _byId.SelectMany(same => same, (_, p) => p.Pin).Where(p => p.DeletedUnixMs == 0 && which(p)).DistinctBy(p => p.Id);

    private bool IsDeleted(string id) => _byId[id].Any(p => p.Pin.DeletedUnixMs != 0);
}
