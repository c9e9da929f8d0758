using Google.Protobuf;

namespace Redoubt.Storage.Snapshots;

/// <summary>An immutable version of a segment's pins, indexed by id, name and LSN.</summary>
internal sealed class PinIndex
{
    private readonly Dictionary<string, SnapshotPin> _byId;
    private readonly Dictionary<ulong, SnapshotPin> _held = [];
    private ILookup<string, SnapshotPin>? _byName;

    public PinIndex(IReadOnlyList<SnapshotPin> pins)
    {
        All = pins;
        Lacking = [.. pins.Where(p => !p.IsHeld && p.HoldsData() && p.Branch is not { IsEntry: true, Stage: BranchStage.Proposed })];
        _byId = new Dictionary<string, SnapshotPin>(pins.Count);
        foreach (var pin in pins)
        {
            _byId[pin.Id] = pin;
            InForce += pin.IsInForce() ? 1 : 0;
            if (pin.Holds() || pin.IsOverArchive())
            {
                Held++;
                _held.TryAdd(pin.At, pin);
            }
        }
    }

    /// <summary>All pins, including the tombstones of deleted ones.</summary>
    public IReadOnlyList<SnapshotPin> All { get; }

    /// <summary>The number of pins that are in force, including those of branches.</summary>
    public int InForce { get; }

    /// <summary>The number of pins that can be read here. Those of branches over the archive need no versions, and always count.</summary>
    public int Held { get; }

    /// <summary>The pins of snapshots and branches whose versions this copy has to get from another.</summary>
    public IReadOnlyList<SnapshotPin> Lacking { get; }

    public PinDigest Digest => field ??= new PinDigest(All);

    public SnapshotPin? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>Returns a pin of exactly this LSN that can be read here, or null.</summary>
    public SnapshotPin? HeldAt(ulong lsn) => _held.GetValueOrDefault(lsn);

    /// <summary>Returns the pins of a name, including deleted ones.</summary>
    public IEnumerable<SnapshotPin> Named(string name) => (_byName ??= All.ToLookup(p => p.Name))[name];

    /// <summary>Returns the pins of the buckets in which another copy's digest differs, or all pins if that digest is empty.</summary>
    public IEnumerable<SnapshotPin> Differing(ByteString digest) =>
        digest.Equals(Digest.Bytes) ? [] : All.Where(p => Digest.Differs(digest, p));
}
