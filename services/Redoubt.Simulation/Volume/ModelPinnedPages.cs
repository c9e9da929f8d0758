using System.Buffers.Binary;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>Gives the model's pages to production's bases, as pages of PostgreSQL's size that begin with their value.</summary>
internal sealed class ModelPinnedPages(SegmentLedger ledger, SimulatedPages pages, Func<bool> spoils) : IPinnedPages, IBasePages
{
    private static readonly RelFileLocator Table = new(1663, 5, 16384);

    /// <summary>Which of the model's pages it is, and its value.</summary>
    public static (int Page, long Value) Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> page) => ((int)PageKey.Read(key).Block, BinaryPrimitives.ReadInt64LittleEndian(page));

    /// <summary>With the marks of the real applier: the model's pages are one pack, whose range has all keys.</summary>
    public BaseSource Source => new(this, this, () => pages.Changed, () => default);

    public IAsyncEnumerable<BaseChunk> BaseAsync(GetBaseRequest request, CancellationToken cancellation)
    {
        var rows = new StoreRows();
        rows.Add([0], BitConverter.GetBytes(Look(request.Pin, pin => pin.At)));
        return AsyncEnumerable.Repeat(new BaseChunk { Rows = ByteString.CopyFrom(rows.Pieces(int.MaxValue).Single().Bytes.Span), Last = true }, 1);
    }

    public IAsyncEnumerable<BasePages> ReadAsync(SnapshotPin pin, KeyRange range, CancellationToken cancellation) =>
        AsyncEnumerable.Repeat(Look(pin.Id, held => PagesAt(held, spoils())), 1);

    public IAsyncEnumerable<BasePages> ReadOwnAsync(string pin, KeyRange range, Partitions partitions, CancellationToken cancellation) =>
        AsyncEnumerable.Repeat(Look(pin, held => PagesAt(held, isWrong: false)), 1);

    private BasePages PagesAt(SnapshotPin pin, bool isWrong)
    {
        var there = Enumerable.Range(0, Writer.Pages).Where(page => pages.Newest(page, pin.At) is not null).ToArray();
        var (keys, images) = (new byte[there.Length * PageKey.EncodedLength], new byte[there.Length * PageRedo.PageSize]);
        for (int i = 0; i < there.Length; i++)
        {
            new PageKey(Table, Fork.Main, (uint)there[i]).Write(keys.AsSpan(i * PageKey.EncodedLength));
            BinaryPrimitives.WriteInt64LittleEndian(images.AsSpan(i * PageRedo.PageSize), pages.Newest(there[i], pin.At)!.Value.Value + (isWrong ? 1 : 0));
        }

        return new BasePages(keys, images, Array.ConvertAll(there, page => pages.Newest(page, pin.At)!.Value.End));
    }

    private T Look<T>(string id, Func<SnapshotPin, T> look)
    {
        var pin = ledger.Horizon.BeginPinnedRead(id);
        try
        {
            return pages.Applied >= pin.GroupEnd ? look(pin) : throw new SegmentNotReadyException(NotReadyReason.NotApplied, "not applied");
        }
        finally
        {
            ledger.Horizon.EndPinnedRead(pin.At);
        }
    }
}
