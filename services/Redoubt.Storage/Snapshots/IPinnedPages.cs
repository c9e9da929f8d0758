using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Snapshots;

/// <summary>What a segment has of a snapshot, as a base needs it.</summary>
internal interface IPinnedPages
{
    /// <summary>Everything but the pages of relations.</summary>
    IAsyncEnumerable<BaseChunk> BaseAsync(GetBaseRequest request, CancellationToken cancellation);
}
