using Redoubt.Protocol;

namespace Redoubt.Compute.Pages;

/// <summary>Which segments can serve reads of one kind, and how quick they have been.</summary>
public interface IReadTargets
{
    /// <summary>The epoch that requests carry.</summary>
    ulong Epoch { get; }

    /// <summary>Completes when there may be other candidates.</summary>
    Task WhenChanged { get; }

    /// <summary>Where a group is read: see <see cref="Shipping.VolumeWriter.PageReadPoint"/>.</summary>
    GroupPosition ReadPoint(int group);

    /// <summary>Where these pages of a group are read. The keys are <see cref="Wal.PageKey.Write"/> after <see cref="Wal.PageKey.Write"/>.</summary>
    /// <remarks>It is below <paramref name="atLeast"/> only while the pages cannot be read there yet.</remarks>
    GroupPosition ReadPoint(int group, ReadOnlySpan<byte> keys, ulong atLeast) => ReadPoint(group);

    /// <summary>Segments that are complete at a read point, best first.</summary>
    List<ReadTarget> Candidates(int group, GroupPosition readPoint);
}
