using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Confirmation;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Computes digests of this copy's data at a pin, to confirm a base backup.</summary>
internal sealed class LocalHolder(BaseSource source) : IHolder
{
    private const int MostPages = 65_536;

    public string Name => "this copy";

    public async Task<PinDescription> DescribeAsync(DescribePinRequest request, CancellationToken cancellation)
    {
        // Read the rows first: that waits for the applier, so the change marks are complete afterwards.
        var (reply, end) = (new PinDescription(), 0UL);
        var rows = new GetBaseRequest { Pin = request.Pin, OwnOnly = true, Rows = BaseRows.WithoutFreeSpace };
        await foreach (var chunk in source.Rows.BaseAsync(rows, cancellation).ConfigureAwait(false))
        {
            end = chunk.Pin?.GroupEnd ?? end;
            StoreRows.ForEach(chunk.Rows.Span, (key, value) => reply.Rows += Digests.OfRow(key, value));
        }

        var marks = source.Marks();
        var changed = marks.Through >= end ? marks.After(request.Since) : [KeyRange.All];
        var bytes = new byte[changed.Length * KeyRange.EncodedLength];
        for (int i = 0; i < changed.Length; i++)
        {
            changed[i].Write(bytes.AsSpan(i * KeyRange.EncodedLength));
        }

        reply.Changed = UnsafeByteOperations.UnsafeWrap(bytes);
        return reply;
    }

    public async Task<PageDigests> DigestAsync(DigestPagesRequest request, CancellationToken cancellation)
    {
        if (request.Range.Length != KeyRange.EncodedLength)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"a key range has {KeyRange.EncodedLength} bytes"));
        }

        var range = KeyRange.Read(request.Range.Span);
        var partitions = Partitions.AllBut(request.SkippedPartitions);
        var reply = new PageDigests();
        List<byte> keys = [];
        await foreach (var chunk in source.Pages.ReadOwnAsync(request.Pin, range, partitions, cancellation).ConfigureAwait(false))
        {
            keys.AddRange(chunk.Keys.Span);
            for (int i = 0; i < chunk.ChangedAt.Length; i++)
            {
                reply.Crc32C.Add(Crc32C.Compute(chunk.Pages.Span.Slice(i * PageRedo.PageSize, PageRedo.PageSize)));
                reply.ChangedAt.Add(chunk.ChangedAt.Span[i]);
            }

            if (reply.ChangedAt.Count > MostPages)
            {
                reply.HasMore = true;
                break;
            }
        }

        reply.Keys = UnsafeByteOperations.UnsafeWrap(keys.ToArray());
        return reply;
    }
}
