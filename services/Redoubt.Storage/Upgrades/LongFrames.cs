using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Upgrades;

/// <summary>
/// Frames of release 0a67590: laid out as <see cref="LogFrame"/>, but of up to 64 MiB, and with every record in one entry. They are split
/// as a writer splits today (docs/decisions/0022). The parts depend on the record alone, so all copies arrive at the same entries.
/// </summary>
internal static class LongFrames
{
    private const int HeaderLength = 40;
    private const int EntryHeaderLength = 5;
    private const int PartLength = 512 << 10;

    /// <param name="pieces">The frames that replace it, or null if it is short enough.</param>
    /// <returns>False if the frame is damaged.</returns>
    public static bool TrySplit(ReadOnlySpan<byte> frame, out List<byte[]>? pieces)
    {
        pieces = null;
        if (frame.Length < HeaderLength || !frame.StartsWith("RDLF"u8)
            || BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]) != frame.Length
            || BinaryPrimitives.ReadUInt32LittleEndian(frame[8..]) != Crc32C.Compute(frame[12..]))
        {
            return false;
        }

        try
        {
            pieces = frame.Length > PartLength ? Split(frame) : null;
            return true;
        }
        catch (Exception e) when (e is ArgumentException or OverflowException)
        {
            // Its entries contradict each other. The scan reports it as damage.
            return false;
        }
    }

    private static List<byte[]>? Split(ReadOnlySpan<byte> frame)
    {
        ulong epoch = BinaryPrimitives.ReadUInt64LittleEndian(frame[16..]);
        var pieces = new List<byte[]>();
        var writer = new LogFrameWriter();
        writer.Begin(epoch, new Lsn(BinaryPrimitives.ReadUInt64LittleEndian(frame[24..])));
        bool isTooLong = frame.Length > LogFrame.MaxLength;
        for (var rest = frame[HeaderLength..]; !rest.IsEmpty;)
        {
            var kind = (LogEntryKind)Take(ref rest, EntryHeaderLength)[0];
            var end = writer.End + TakeVarint(ref rest);
            var start = new Lsn(end.Value - TakeVarint(ref rest));
            ulong mask = TakeVarint(ref rest);
            var body = Take(ref rest, checked((int)TakeVarint(ref rest)));
            if (kind != LogEntryKind.WalRecord || body.Length <= PartLength)
            {
                Add(kind, start, end, mask, body);
                continue;
            }

            isTooLong = true;
            int done = 0;
            for (; body.Length - done > PartLength; done += PartLength)
            {
                var reached = WalAddress.PositionAfter(start, (ulong)(done + PartLength));
                Add(LogEntryKind.RecordPart, start, reached, mask, body.Slice(done, PartLength));
            }

            Add(LogEntryKind.RecordEnd, start, end, mask, body[done..]);
        }

        pieces.Add(writer.Finish().ToArray());
        return isTooLong ? pieces : null;

        void Add(LogEntryKind kind, Lsn start, Lsn end, ulong mask, ReadOnlySpan<byte> body)
        {
            if (writer.Count > 0 && !writer.HasRoomFor(body.Length))
            {
                pieces.Add(writer.Finish().ToArray());
                writer.Begin(epoch, writer.End);
            }

            writer.Add(kind, start, end, mask, body);
        }
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> rest, int length)
    {
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    private static ulong TakeVarint(ref ReadOnlySpan<byte> rest)
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte next = Take(ref rest, 1)[0];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }
}
