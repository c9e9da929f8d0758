using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Where a branch leaves its parent.</summary>
/// <param name="At">The end of a record.</param>
/// <param name="Epoch">The parent's, in which the pins were found.</param>
/// <param name="Pins">By group, without id and name. They are below <paramref name="At"/> when the horizon has passed that.</param>
internal sealed record BranchPoint(ulong At, ulong Epoch, Pin[] Pins)
{
    /// <summary>The LSN of the pins, or of the base backup.</summary>
    public ulong Start { get; private init; } = Pins[0].At;

    /// <inheritdoc cref="BranchData.ArchivedBytes"/>
    public long ArchivedBytes { get; private init; }

    /// <summary>Its only pin is the entry in the catalog.</summary>
    public static BranchPoint InArchive(ulong at, ulong baseAt, long bytes) =>
        new(at, 0, [new Pin { At = SnapshotPin.Nowhere }]) { Start = baseAt, ArchivedBytes = bytes };
}
