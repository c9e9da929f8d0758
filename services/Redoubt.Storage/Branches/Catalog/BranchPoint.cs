using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Where a branch leaves its parent.</summary>
/// <param name="At">The end of a record.</param>
/// <param name="Epoch">The parent's, in which the pins were found.</param>
/// <param name="Pins">By group, without id and name. They are below <paramref name="At"/> when the horizon has passed that.</param>
internal sealed record BranchPoint(ulong At, ulong Epoch, Pin[] Pins);
