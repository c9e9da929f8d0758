using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>A group of a snapshot, as one copy of its volume has it.</summary>
/// <param name="client">The copy.</param>
/// <param name="segment">Its segment of that group.</param>
/// <param name="pin">Id of the snapshot's pin.</param>
/// <param name="only">When all pages are asked for, only those of this group of a volume with so many are wanted; null: all.</param>
internal sealed class SnapshotPages(SnapshotService.SnapshotServiceClient client, SegmentId segment, string pin, (int Group, int Groups)? only = null) : IVolumePages
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    public ulong LogEnd => 0;

    public bool ArePacked => false;

    public IAsyncEnumerable<BaseChunk> BaseAsync(CancellationToken cancellation) =>
        RowsAsync(only is null ? BaseRows.WithoutFreeSpace : BaseRows.All, cancellation);

    public IAsyncEnumerable<BaseChunk> FreeSpaceAsync(CancellationToken cancellation) =>
        only is null ? RowsAsync(BaseRows.FreeSpace, cancellation) : AsyncEnumerable.Empty<BaseChunk>();

    public async Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation)
    {
        var reply = await client.GetPinnedPagesAsync(
            new GetPinnedPagesRequest { Segment = segment, Pin = pin, Keys = UnsafeByteOperations.UnsafeWrap(keys) },
            deadline: DateTime.UtcNow + CallTimeout,
            cancellationToken: cancellation).ResponseAsync.ConfigureAwait(false);
        var pages = Split(reply.Pages.Memory);
        if (reply.Found.Length != pages.Length || pages.Length != keys.Length / PageKey.EncodedLength)
        {
            throw new RpcException(new Status(StatusCode.DataLoss, $"{reply.Pages.Length} bytes came for {keys.Length / PageKey.EncodedLength} keys"));
        }

        return [.. pages.Select((page, i) => reply.Found[i] == 1 ? page : default)];
    }

    public IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, CancellationToken cancellation) =>
        AllAsync(after, Partitions.All, cancellation);

    public async IAsyncEnumerable<PageImages> AllAsync(
        ReadOnlyMemory<byte> after, Partitions partitions, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new FetchPinnedPagesRequest { Segment = segment, Pin = pin, After = ByteString.CopyFrom(after.Span) };
        request.SkippedPartitions = partitions.Absent;
        if (only is { } wanted)
        {
            (request.OnlyGroup, request.OfGroups) = ((uint)wanted.Group, (uint)wanted.Groups);
        }

        using var call = client.FetchPinnedPages(request, cancellationToken: cancellation);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation).ConfigureAwait(false))
        {
            PinnedPages.Require(chunk);
            yield return new PageImages(chunk.Keys.Memory, Split(chunk.Pages.Memory), chunk.Last);
        }
    }

    public IAsyncEnumerable<ReadOnlyMemory<byte>> LogAsync(ulong from, CancellationToken cancellation) => AsyncEnumerable.Empty<ReadOnlyMemory<byte>>();

    private IAsyncEnumerable<BaseChunk> RowsAsync(BaseRows rows, CancellationToken cancellation) => client
        .GetBase(new GetBaseRequest { Segment = segment, Pin = pin, Rows = rows }, cancellationToken: cancellation)
        .ResponseStream.ReadAllAsync(cancellation);

    private static ReadOnlyMemory<byte>[] Split(ReadOnlyMemory<byte> pages)
    {
        var split = new ReadOnlyMemory<byte>[pages.Length / PageRedo.PageSize];
        for (int i = 0; i < split.Length; i++)
        {
            split[i] = pages.Slice(i * PageRedo.PageSize, PageRedo.PageSize);
        }

        return split;
    }
}
