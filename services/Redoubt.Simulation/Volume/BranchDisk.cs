using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>What the schedule knows of the branches on one disk. It outlives the process.</summary>
internal sealed class BranchDisk(DiskImage image)
{
    /// <summary>Holds a folder for each branch.</summary>
    public const string Folder = "/data/volumes";

    private readonly Dictionary<(string Volume, int Group), (ulong Scl, ulong TruncationEpoch)> _held = [];

    /// <summary>It is new, or has lost something, and is not known to be whole in all branches again.</summary>
    public bool IsDamaged { get; set; }

    /// <summary>Branches in whose WAL a bit has flipped, until a scrub finds all of it good.</summary>
    public SortedSet<string> Rotten { get; } = new(StringComparer.Ordinal);

    public int FoldersLost { get; private set; }

    /// <summary>What a group held when it was last open.</summary>
    public (ulong Scl, ulong TruncationEpoch) Held(string volume, int group) => _held.GetValueOrDefault((volume, group));

    /// <summary>A group closes.</summary>
    public void Note(string volume, int group, ulong scl, ulong truncationEpoch) => _held[(volume, group)] = (scl, truncationEpoch);

    /// <summary>True when a branch has any folder.</summary>
    public bool Has(string volume) => image.Folders.Any(f => f.StartsWith($"{Folder}/{volume}/", StringComparison.Ordinal));

    /// <summary>Somebody removes the folder of one group of a closed branch.</summary>
    public void Lose(string volume, int group)
    {
        image.Remove($"{Folder}/{volume}/group-{group}");
        _held.Remove((volume, group));
        FoldersLost++;
        IsDamaged = true;
    }

    /// <summary>Remembers what the branches hold, and where they are rotten.</summary>
    /// <returns>Brings that back after <see cref="Wiped"/>, as putting the disk back does.</returns>
    public Action Save()
    {
        var (held, rotten) = (_held.ToList(), Rotten.ToList());
        return () =>
        {
            held.ForEach(pair => _held[pair.Key] = pair.Value);
            Rotten.UnionWith(rotten);
        };
    }

    /// <summary>The whole disk is lost.</summary>
    public void Wiped(bool hasBranches)
    {
        _held.Clear();
        Rotten.Clear();
        IsDamaged = hasBranches;
    }
}
