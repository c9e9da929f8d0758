using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Orchestration.Storage;

/// <summary>One item of an <see cref="Inventory"/> (the volume, a snapshot, a branch or WAL), and the copies that have it.</summary>
/// <param name="Kind">One of <see cref="HoldingKinds"/>.</param>
/// <param name="Id">The snapshot's id or the branch's volume id; empty for the other kinds.</param>
/// <param name="Name">Its name in storage; empty where it has none.</param>
/// <param name="Current">By shard, the indexes of the copies that have all of it now.</param>
/// <param name="Possible">By shard, the copies that may have a part of it. A copy that does not answer is among them.</param>
/// <param name="Lacking">The copies that serve the volume and lack their part of it.</param>
internal sealed record Holding(
    string Kind, string Id, string Name, IReadOnlyList<int[]> Current, IReadOnlyList<int[]> Possible, IReadOnlyList<string> Lacking)
{
    /// <summary>Every copy answers, and some pages of this holding are on none of them.</summary>
    public bool IsLost { get; init; }

    /// <summary>Storage tries to repair it from an archive when it is lost.</summary>
    public bool IsBackedUp { get; init; }

    /// <summary>Why a branch, or its ancestor, does not get its pages from the archive. It blocks no restart, which may cure it.</summary>
    public string? Stall { get; init; }

    /// <summary>The number of current holders in the shard that has the fewest. The holding is readable when this is above 0.</summary>
    public int Holders => Current.Min(holders => holders.Length);

    public string Title => Kind switch
    {
        HoldingKinds.Volume => "the volume",
        HoldingKinds.Wal => "the WAL that is not archived yet",
        _ => Name.Length == 0 ? $"a {Kind}" : $"{Kind} {Name}",
    };

    /// <summary>What it lacks, as a clause.</summary>
    public string Message => this switch
    {
        { IsLost: false, Stall: not null } => $"{Title} has some pages only in the archive, and copying them is stalled ({Stall}); "
            + "it needs free space, and the archive that it was made from",
        { IsLost: false } => $"{Title} has {Plural.Of(Holders, "current holder")}"
            + (Lacking.Count > 0 ? $" (incomplete on {string.Join(", ", Lacking)})" : ""),
        { IsBackedUp: true } => $"{Title} is lost unless its backup has it: no storage copy has all its pages; wait for the repair from "
            + "the archive, or restore the backup",
        _ => $"{Title} is lost: no storage copy has all its pages; "
            + (Kind == HoldingKinds.Branch ? "reset or delete it" : "delete it"),
    };

    public HoldingStatus ToStatus() => new() { Kind = Kind, Id = Id, Name = Name, Holders = Holders, Lost = IsLost, Message = Message };
}
