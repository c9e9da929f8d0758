using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>The relation pages of one group at one LSN, in a snapshot or a base backup. A key is 17 bytes.</summary>
internal interface IRemotePages
{
    bool ArePacked { get; }

    /// <summary>Chunks with the rows of free space that seeding has left out. They may have other rows too.</summary>
    IAsyncEnumerable<BaseChunk> FreeSpaceAsync(CancellationToken cancellation) => AsyncEnumerable.Empty<BaseChunk>();

    /// <summary>One page for each key, as <see cref="PackedPage"/> has it. An absent page is empty.</summary>
    Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation);

    /// <summary>All pages after a key, or from the first if it is empty, in key order. A chunk lasts until the next is asked for.</summary>
    IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation);

    /// <summary>The same, but it may leave out the pages of other partitions.</summary>
    IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, Partitions wanted, CancellationToken cancellation) =>
        AllAsync(after, cancellation);
}
