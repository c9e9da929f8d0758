using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Tells a record from another one at the same LSN, which storage gets after its disks were put back.</summary>
/// <param name="End">Of the record; 0: there is none.</param>
/// <param name="Crc">Its <c>xl_crc</c>.</param>
internal readonly record struct RecordMark(ulong End, uint Crc)
{
    public static RecordMark Of(in WalRecord record) => new(record.End.Value, BinaryPrimitives.ReadUInt32LittleEndian(record.Bytes[20..]));

    /// <summary>True when the kept, durable WAL has this record. Throws as <see cref="DurableWal.Read"/>.</summary>
    public bool IsIn(DurableWal wal, CancellationToken cancellation)
    {
        var found = new LastRecord();
        if (End > wal.Start && End <= wal.End)
        {
            wal.Read(End - 1, End, found, cancellation);
        }

        return found.Mark == this;
    }

    private sealed class LastRecord : IWalReader
    {
        public RecordMark? Mark { get; private set; }

        public void Take(in WalRecord record, bool isOfGroupZero) => Mark = Of(record);

        public void TakeImport()
        {
        }
    }
}
