using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>The point at which a branch forks from its parent.</summary>
/// <param name="At">The end of a record.</param>
/// <param name="Epoch">The parent's epoch in which the pins were found.</param>
/// <param name="Pins">By group, without id and name. They are below <paramref name="At"/> when the horizon has passed that.</param>
internal sealed record BranchPoint(ulong At, ulong Epoch, Pin[] Pins)
{
    /// <summary>The LSN of the pins, or of the base backup.</summary>
    public ulong Start { get; private init; } = Pins[0].At;

    public long ArchivedBytes { get; private init; }

    /// <summary>A point that starts from a base backup. Its only pin is the catalog entry.</summary>
    public static BranchPoint InArchive(ulong at, ulong baseAt, long bytes) =>
        new(at, 0, [new Pin { At = SnapshotPin.Nowhere }]) { Start = baseAt, ArchivedBytes = bytes };
}
