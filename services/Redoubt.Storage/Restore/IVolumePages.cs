using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>A group of a volume as it was at one LSN, and the log behind it that belongs to what is asked for. Errors are <see cref="Grpc.Core.RpcException"/>s.</summary>
internal interface IVolumePages
{
    /// <summary>Where the log ends that <see cref="LogAsync"/> gives (volume LSN); 0: there is none, the pages are of the moment that is asked for.</summary>
    ulong LogEnd { get; }

    /// <summary>Pages come packed.</summary>
    bool ArePacked { get; }

    /// <summary>Everything but the pages of relations.</summary>
    IAsyncEnumerable<BaseChunk> BaseAsync(CancellationToken cancellation);

    /// <summary>Chunks with the rows of free space that <see cref="BaseAsync"/> has left out. They may have other rows too.</summary>
    IAsyncEnumerable<BaseChunk> FreeSpaceAsync(CancellationToken cancellation) => AsyncEnumerable.Empty<BaseChunk>();

    /// <summary>Some pages, as <see cref="PackedPage"/> has them; empty: there is none.</summary>
    /// <param name="keys">n × 17 bytes.</param>
    /// <param name="cancellation">Ends it.</param>
    Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation);

    /// <summary>All pages of relations in key order, from the one after a key on (17 bytes; empty: from the first). Keys and pages are good until the next ones are asked for.</summary>
    IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation);

    /// <summary>The same, but it may leave out the pages of other partitions.</summary>
    IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, Partitions wanted, CancellationToken cancellation) =>
        AllAsync(after, cancellation);

    /// <summary>Log frames from an LSN on (0: the pages' LSN); the first may begin earlier, and the last may reach beyond <see cref="LogEnd"/>.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> LogAsync(ulong from, CancellationToken cancellation);
}
