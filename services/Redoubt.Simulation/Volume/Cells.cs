using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// The data of the simulated database. Each group has a relation of two pages with four cells each; the model calls a cell a page. A record
/// is a generic WAL record that sets one cell in each of its groups, so a page is right only if redo has seen all its changes. A row beyond
/// the last cell stands for a record that truncates the relation of its one group, or drops its database.
/// </summary>
internal static class Cells
{
    private const int PerPage = 4;
    private const int FirstOffset = 64;
    private const int Length = 16;

    /// <summary>The length of the record's main data for the checks: one byte for the cell, and eight for the value.</summary>
    private const int TrailerLength = 9;

    private const byte HasData = 0x20;      // BKPBLOCK_HAS_DATA
    private const byte ShortData = 255;     // XLR_BLOCK_ID_DATA_SHORT
    private const byte SmgrTruncate = 0x20; // XLOG_SMGR_TRUNCATE
    private const int TruncateLength = 20;  // xl_smgr_truncate
    private const byte DbaseDrop = 0x20;    // XLOG_DBASE_DROP
    private const int DropLength = 12;      // xl_dbase_drop_rec with one tablespace

    /// <summary>The row of a drop. The two before it truncate to no block and to one.</summary>
    private const int Drop = Writer.Pages + 2;

    /// <summary>The cells that a row changes, with their values afterwards.</summary>
    public static IEnumerable<Row> Changes(Row row) => row.Page < Writer.Pages
        ? [row]
        : Enumerable.Range(0, Writer.Pages).Skip(row.Page == Drop ? 0 : (row.Page - Writer.Pages) * PerPage)
            .Select(cell => new Row(row.End, cell, 0));

    /// <summary>The page that holds a cell of a group.</summary>
    public static PageKey KeyOf(GroupRouter router, int group, int cell)
    {
        for (uint relation = 16384; ; relation++)
        {
            // With one group, the search is for a relation whose two pages are in different shards.
            var first = new PageKey(new RelFileLocator(1663, 5, relation), Fork.Main, 0);
            var second = first with { Block = router.Groups == 1 ? GroupRouter.StripeBlocks : 1 };
            var shard = Partitions.Shards[0];
            if (router.Groups == 1 ? shard.Holds(first) != shard.Holds(second) : router.GroupOf(first) == group)
            {
                return cell < PerPage ? first : second;
            }
        }
    }

    /// <summary>The last change of a cell in a page's image; null: it has had none.</summary>
    public static Row? Read(ReadOnlySpan<byte> image, int cell)
    {
        var bytes = image[OffsetOf(cell)..];
        ulong end = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        return end == 0 ? null : new Row(end, cell, BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]));
    }

    /// <summary>The page that redo makes of the last changes of its cells; null if no cell has a value.</summary>
    public static byte[]? Image(IEnumerable<Row> cells)
    {
        byte[]? image = null;
        foreach (var row in cells.Where(row => row.Value != 0).OrderBy(row => row.End))
        {
            image ??= new byte[PageRedo.PageSize];
            BinaryPrimitives.WriteUInt64LittleEndian(image, ulong.RotateLeft(row.End, 32)); // pd_lsn
            BinaryPrimitives.WriteUInt64LittleEndian(image.AsSpan(OffsetOf(row.Page)), row.End);
            BinaryPrimitives.WriteInt64LittleEndian(image.AsSpan(OffsetOf(row.Page) + 8), row.Value);
        }

        return image;
    }

    /// <summary>Reads the change back from the trailer of the entry that ends a record.</summary>
    public static Row RowOf(in LogEntry entry) =>
        new(entry.End.Value, entry.Body[^TrailerLength], BinaryPrimitives.ReadInt64LittleEndian(entry.Body[^8..]));

    /// <summary>The record that makes a change in the groups of a mask.</summary>
    public static byte[] Record(GroupRouter router, ulong mask, Row row)
    {
        int[] groups = [.. Enumerable.Range(0, router.Groups).Where(g => (mask & (1UL << g)) != 0)];
        var bytes = new MemoryStream();
        using var record = new BinaryWriter(bytes);
        record.Write(new byte[WalRecord.HeaderLength]);
        var rel = KeyOf(router, groups[0], 0).Rel;
        var kind = ((byte)0, RmgrId.Generic);
        if (row.Page == Drop)
        {
            kind = (DbaseDrop, RmgrId.Database);
            record.Write([ShortData, DropLength + TrailerLength]);
            Array.ForEach([rel.DbOid, 1u, rel.SpcOid], record.Write);
        }
        else if (row.Page >= Writer.Pages)
        {
            kind = (SmgrTruncate, RmgrId.Storage);
            record.Write([ShortData, TruncateLength + TrailerLength]);
            Array.ForEach([(uint)(row.Page - Writer.Pages), rel.SpcOid, rel.DbOid, rel.RelNumber, 1u], record.Write);
        }
        else
        {
            WriteChange(record, router, groups, row);
        }

        record.Write((byte)row.Page);
        record.Write(row.Value);
        byte[] whole = bytes.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(whole, whole.Length);
        (whole[16], whole[17]) = kind;
        return whole;
    }

    private static void WriteChange(BinaryWriter record, GroupRouter router, int[] groups, Row row)
    {
        foreach (var (id, group) in groups.Index())
        {
            var key = KeyOf(router, group, row.Page);
            record.Write([(byte)id, HasData, 4 + Length, 0]);
            Array.ForEach([key.Rel.SpcOid, key.Rel.DbOid, key.Rel.RelNumber, key.Block], record.Write);
        }

        record.Write([ShortData, TrailerLength]);
        for (int block = 0; block < groups.Length; block++)
        {
            record.Write((ushort)OffsetOf(row.Page));
            record.Write((ushort)Length);
            record.Write(row.End);
            record.Write(row.Value);
        }
    }

    private static int OffsetOf(int cell) => FirstOffset + (Length * (cell % PerPage));
}
