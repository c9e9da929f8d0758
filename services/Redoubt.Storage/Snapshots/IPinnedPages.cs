using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Snapshots;

/// <summary>What a segment has of a snapshot, as a base needs it.</summary>
internal interface IPinnedPages
{
    /// <summary>Everything but the pages of relations.</summary>
    IAsyncEnumerable<BaseChunk> BaseAsync(GetBaseRequest request, CancellationToken cancellation);

    /// <summary>All pages of relations, in key order.</summary>
    IAsyncEnumerable<PinnedPagesChunk> AllAsync(FetchPinnedPagesRequest request, CancellationToken cancellation);

    /// <summary>LSN of the last change of each of some pages, as the snapshot has them; never an earlier one.</summary>
    /// <param name="pin">The snapshot.</param>
    /// <param name="keys">n × 17 bytes.</param>
    ulong[] ChangedAt(SnapshotPin pin, ReadOnlySpan<byte> keys);
}
