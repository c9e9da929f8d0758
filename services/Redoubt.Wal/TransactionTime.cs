using System.Buffers.Binary;

namespace Redoubt.Wal;

/// <summary>When a transaction ended, as its record says (<c>xl_xact_commit.xact_time</c>, <c>xl_xact_abort.xact_time</c>, access/xact.h): what recovery to a
/// time goes by (<c>getRecordTimestamp</c>, access/transam/xlogrecovery.c).</summary>
public static class TransactionTime
{
    private const long MicrosecondTicks = 10;
    private const int PreparedAtOffset = 16;
    private static readonly DateTimeOffset Epoch = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The time of a record that ends a transaction.</summary>
    /// <param name="record">Whole, or the kept part of a long one.</param>
    /// <param name="time">Microseconds since 2000-01-01 UTC (<c>TimestampTz</c>).</param>
    /// <returns>False: it ends none.</returns>
    /// <exception cref="WalFormatException">The record's inside contradicts itself.</exception>
    public static bool TryRead(in WalRecord record, out long time)
    {
        time = 0;
        if (record.Rmgr != RmgrId.Transaction || !XactRecord.EndsTransaction(record.Info))
        {
            return false;
        }

        RecordParts.Parse(record, out var parts);
        if (parts.MainData.Length < sizeof(long))
        {
            throw new WalFormatException(record.Start, "a transaction's end without its time");
        }

        time = BinaryPrimitives.ReadInt64LittleEndian(parts.MainData);
        return true;
    }

    /// <summary>The time of a record that prepares a transaction (<c>xl_xact_prepare.prepared_at</c>).</summary>
    /// <returns>False: it prepares none.</returns>
    /// <exception cref="WalFormatException">The record's inside contradicts itself.</exception>
    public static bool TryReadPrepared(in WalRecord record, out long time)
    {
        time = 0;
        if (record.Rmgr != RmgrId.Transaction || XactRecord.Op(record.Info) != XactRecord.Prepare)
        {
            return false;
        }

        RecordParts.Parse(record, out var parts);
        return parts.MainData.Length >= PreparedAtOffset && BinaryPrimitives.TryReadInt64LittleEndian(parts.MainData[PreparedAtOffset..], out time);
    }

    /// <summary><c>TimestampTz</c> of a moment.</summary>
    public static long Of(DateTimeOffset moment) => (moment - Epoch).Ticks / MicrosecondTicks;

    /// <summary>The moment of a <c>TimestampTz</c>.</summary>
    public static DateTimeOffset ToMoment(long time) => Epoch.AddTicks(time * MicrosecondTicks);
}
