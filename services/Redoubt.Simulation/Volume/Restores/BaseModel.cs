using System.Buffers.Binary;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume.Restores;

/// <summary>
/// The model of the snapshot that the root is restored from, and of the pages that follow from it. Besides the pages of <see
/// cref="Cells"/>, each group has cold pages that no record changes, before and after those in key order.
/// </summary>
internal sealed class BaseModel
{
    private const ulong RecordBytes = 64;
    private const uint ColdBlocks = 3, AbsentBlock = 1;
    private readonly GroupRouter _router;
    private readonly PageKey[][] _keys;

    public BaseModel(int groups, Random random)
    {
        _router = new GroupRouter(groups);
        _keys = [.. Enumerable.Range(0, groups).Select(group => ColdKeys(group, database: 4)
            .Concat(CellKeys(group)).Concat(ColdKeys(group, database: 6)).ToArray())];

        // The snapshot has set the first 3 to 8 cells. With four or fewer, the second page is absent.
        var records = Enumerable.Range(0, random.Next(3, Writer.Pages + 1)).Select(cell =>
        {
            ulong start = VdlRecovery.FirstRecord + (RecordBytes * (ulong)(cell + 1));
            return new Record(start, _router.All, new Row(start + RecordBytes, cell, cell + 1));
        }).ToList();
        var (begins, at) = (records[^1].Start, records[^1].End);
        Root = Truth.After(groups, at, records);
        Pin = new SnapshotPin { Id = "base", Name = "base", At = at, GroupEnd = at, RecordStart = begins, CreatedUnixMs = 0 };
    }

    /// <summary>The model of the restored volume.</summary>
    public Truth Root { get; }

    public SnapshotPin Pin { get; }

    /// <summary>The keys of a group's pages, in ascending order. Some of these pages are absent.</summary>
    public IReadOnlyList<PageKey> Keys(int group) => _keys[group];

    /// <summary>A page of the root or of a branch at a durable LSN; null: it is absent.</summary>
    public byte[]? Page(Truth truth, int group, PageKey key, ulong at) => CellKeys(group).Contains(key)
        ? Cells.Image(Enumerable.Range(0, Writer.Pages)
            .Where(cell => Cells.KeyOf(_router, group, cell) == key).Select(cell => truth.Newest(group, cell, at)))
        : Cells.Image(key.Block == AbsentBlock ? [] : [new Row(Pin.At, (int)key.Block, key.Rel.DbOid)]);

    /// <summary>A page as the source sends it; empty: it is absent.</summary>
    public ReadOnlyMemory<byte> Packed(int group, PageKey key)
    {
        var packed = new byte[PackedPage.MostBytes];
        return Page(Root, group, key, Pin.At) is { } page ? packed.AsMemory(0, PackedPage.Pack(page, packed)) : default;
    }

    /// <summary>The rows that seeding writes: the counters, and the size without which a truncation makes no cut.</summary>
    public BaseChunk Rows(int group)
    {
        var rows = new StoreRows();
        var last = CellKeys(group).Last();
        var (key, size) = (new byte[StoreKeys.ForkLength], new byte[sizeof(uint)]);
        StoreKeys.WriteFork(key, StoreKeys.ForkSize, last.Rel, (byte)last.Fork, Pin.At);
        BinaryPrimitives.WriteUInt32LittleEndian(size, last.Block + 1);
        rows.Add(key, size);
        if (group == 0)
        {
            var control = ControlState.Blank(PgVersion.Pg17);
            control.MoveTo(new Lsn(Pin.At), new Lsn(Pin.RecordStart));
            rows.Add(StoreKeys.Versioned(StoreKeys.Control, [], Pin.GroupEnd), control.Encode());
        }

        var bytes = rows.Pieces(int.MaxValue).Single().Bytes.Span;
        return new BaseChunk
        {
            Pin = new Pin { At = Pin.At, GroupEnd = Pin.GroupEnd },
            Pages = (ulong)_keys[group].Length,
            Rows = ByteString.CopyFrom(bytes),
            Crc32C = Crc32C.Compute(bytes),
            Last = true,
        };
    }

    private PageKey[] CellKeys(int group) => [Cells.KeyOf(_router, group, 0), Cells.KeyOf(_router, group, Writer.Pages - 1)];

    private IEnumerable<PageKey> ColdKeys(int group, uint database)
    {
        var like = Cells.KeyOf(_router, group, 0).Rel;
        for (uint block = 0; block < ColdBlocks; block++)
        {
            yield return new PageKey(new RelFileLocator(like.SpcOid, database, like.RelNumber), Fork.Main, block);
        }
    }
}
