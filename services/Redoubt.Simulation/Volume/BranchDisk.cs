using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>What the schedule knows of the branches on one disk. It outlives the process.</summary>
internal sealed class BranchDisk(DiskImage image)
{
    /// <summary>Holds a folder for each branch.</summary>
    public const string Folder = "/data/volumes";

    private readonly Dictionary<(string Volume, int Group), (ulong Scl, ulong TruncationEpoch)> _held = [];

    /// <summary>The disk is new or has lost something, and is not yet known to be whole again in all branches.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>The branches in whose WAL a bit has flipped. A branch stays here until a scrub finds all of its WAL good.</summary>
    public SortedSet<string> Rotten { get; } = new(StringComparer.Ordinal);

    public int FoldersLost { get; private set; }

    /// <summary>The segment complete LSN and the truncation epoch that a branch's group had when it was last open.</summary>
    public (ulong Scl, ulong TruncationEpoch) Held(string volume, int group) => _held.GetValueOrDefault((volume, group));

    /// <summary>Records those two values for a group that closes.</summary>
    public void Note(string volume, int group, ulong scl, ulong truncationEpoch) => _held[(volume, group)] = (scl, truncationEpoch);

    /// <summary>True when a branch has any folder.</summary>
    public bool Has(string volume) => image.Folders.Any(f => f.StartsWith($"{Folder}/{volume}/", StringComparison.Ordinal));

    /// <summary>Removes the folder of one group of a closed branch, as a careless administrator might.</summary>
    public void Lose(string volume, int group)
    {
        image.Remove($"{Folder}/{volume}/group-{group}");
        _held.Remove((volume, group));
        FoldersLost++;
        IsDamaged = true;
    }

    /// <summary>Remembers what the branches hold, and where they are rotten.</summary>
    /// <returns>An action that restores this knowledge after <see cref="Wiped"/>, for a disk that is put back.</returns>
    public Action Save()
    {
        var (held, rotten) = (_held.ToList(), Rotten.ToList());
        return () =>
        {
            held.ForEach(pair => _held[pair.Key] = pair.Value);
            Rotten.UnionWith(rotten);
        };
    }

    /// <summary>Forgets everything, because the whole disk is lost.</summary>
    public void Wiped(bool hasBranches)
    {
        _held.Clear();
        Rotten.Clear();
        IsDamaged = hasBranches;
    }
}
