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

    /// <summary>The deleted ones too.</summary>
    public IReadOnlyList<SnapshotPin> All { get; }

    /// <summary>How many are in force, those of branches included.</summary>
    public int InForce { get; }

    /// <summary>How many of them can be read here.</summary>
    public int Held { get; }

    /// <summary>The pins of snapshots and branches whose versions this copy has to get from another.</summary>
    public IReadOnlyList<SnapshotPin> Lacking { get; }

    public PinDigest Digest => field ??= new PinDigest(All);

    public SnapshotPin? Find(string id) => _byId.GetValueOrDefault(id);

    /// <summary>A pin of exactly this LSN that can be read here.</summary>
    public SnapshotPin? HeldAt(ulong lsn) => _held.GetValueOrDefault(lsn);

    /// <summary>The pins of a name, the deleted ones too.</summary>
    public IEnumerable<SnapshotPin> Named(string name) => (_byName ??= All.ToLookup(p => p.Name))[name];

    /// <summary>The pins of the buckets in which another copy's digest differs; all, if it is empty.</summary>
    public IEnumerable<SnapshotPin> Differing(ByteString digest) =>
        digest.Equals(Digest.Bytes) ? [] : All.Where(p => Digest.Differs(digest, p));
}
