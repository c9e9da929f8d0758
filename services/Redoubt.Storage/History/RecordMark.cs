using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Distinguishes a WAL record from another one at the same LSN, which a rollback of the disks can cause.</summary>
/// <param name="End">The record's end; 0: there is no record.</param>
/// <param name="Crc">Its <c>xl_crc</c>.</param>
internal readonly record struct RecordMark(ulong End, uint Crc)
{
    private const int CrcOffset = 20;

    public static RecordMark Of(in WalRecord record) =>
        new(record.End.Value, BinaryPrimitives.ReadUInt32LittleEndian(record.Bytes[CrcOffset..]));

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
