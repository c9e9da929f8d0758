using System.Buffers.Binary;

namespace Redoubt.History.Listing;

/// <summary>One version of a catalog row (<c>HeapTupleHeaderData</c>, access/htup_details.h). Only fixed-width columns are read.</summary>
internal readonly struct HeapRow(ReadOnlyMemory<byte> tuple)
{
    private const int XmaxKeyShareLock = 0x0010, XmaxExclusiveLock = 0x0040, XmaxLockOnly = 0x0080;
    private const int XminCommitted = 0x0100, XminInvalid = 0x0200, XmaxInvalid = 0x0800, XmaxIsMulti = 0x1000;
    private const int PageHeaderLength = 24, NameLength = 64;
    private const uint InvalidXid = 0, FrozenXid = 2;

    /// <summary>The inserting XID as it was written. Freezing does not change it.</summary>
    public uint Xmin => BinaryPrimitives.ReadUInt32LittleEndian(tuple.Span);

    /// <summary>The XID whose commit makes the row visible.</summary>
    public uint Inserter => Infomask switch
    {
        var mask when (mask & XminCommitted) != 0 => FrozenXid,
        var mask when (mask & XminInvalid) != 0 => InvalidXid,
        _ => Xmin,
    };

    /// <summary>The XID whose commit removes the row; 0 if there is none, or if <see cref="MayBeDeleted"/>.</summary>
    public uint Deleter => IsOnlyLocked || (Infomask & XmaxIsMulti) != 0 ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(tuple.Span[4..]);

    /// <summary>A member of a multixact has updated or deleted the row. Multixacts are not looked up.</summary>
    public bool MayBeDeleted => !IsOnlyLocked && (Infomask & XmaxIsMulti) != 0;

    /// <summary>The first column, which is an OID in every catalog that is read.</summary>
    public uint Oid => UInt32(0);

    /// <summary>The second column, for a catalog that has a name there. The bytes are in the database's encoding.</summary>
    public ReadOnlySpan<byte> Name => Data.Slice(4, Data.Slice(4, NameLength).IndexOf((byte)0));

    private ReadOnlySpan<byte> Data => tuple.Span[tuple.Span[22]..];

    private int Infomask => BinaryPrimitives.ReadUInt16LittleEndian(tuple.Span[20..]);

    private bool IsOnlyLocked => (Infomask & (XmaxInvalid | XmaxLockOnly)) != 0
        || (Infomask & (XmaxIsMulti | XmaxKeyShareLock | XmaxExclusiveLock)) == XmaxExclusiveLock;

    /// <summary>The tuples of a heap page (storage/bufpage.h, storage/itemid.h).</summary>
    public static IEnumerable<HeapRow> Of(ReadOnlyMemory<byte> page)
    {
        int lower = BinaryPrimitives.ReadUInt16LittleEndian(page.Span[12..]);
        for (int at = PageHeaderLength; at < lower; at += 4)
        {
            uint item = BinaryPrimitives.ReadUInt32LittleEndian(page.Span[at..]);
            if (((item >> 15) & 3) == 1)
            {
                yield return new HeapRow(page.Slice((int)(item & 0x7FFF), (int)(item >> 17)));
            }
        }
    }

    public uint UInt32(int offset) => BinaryPrimitives.ReadUInt32LittleEndian(Data[offset..]);

    public byte Byte(int offset) => Data[offset];
}
