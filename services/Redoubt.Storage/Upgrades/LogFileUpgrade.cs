using System.Buffers;
using System.Buffers.Binary;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Upgrades;

/// <summary>Rewrites a log file of format 1 that holds frames which are too long for format 3 (<see cref="LongFrames"/>).</summary>
/// <remarks>
/// Such a frame becomes several, and all that follows moves back. Every other byte stays, bad ones too, and every envelope keeps its
/// fsync mark at the same frame. So the scan still tells damage from a torn tail as it would have in the old file.
/// </remarks>
internal static class LogFileUpgrade
{
    private const uint From = 1;
    private const uint To = 3;
    private const int HeaderLength = 4096;
    private const int BlockLength = 4096;

    /// <summary>Returns the file in format 3, or null if it can be read as it is or is no log file of format 1.</summary>
    public static byte[]? Rewrite(byte[] file)
    {
        if (file.Length < HeaderLength || !file.AsSpan().StartsWith("RED_LOG1"u8)
            || BinaryPrimitives.ReadUInt32LittleEndian(file.AsSpan(8)) != From
            || BinaryPrimitives.ReadUInt32LittleEndian(file.AsSpan(28)) != Crc32C.Compute(file.AsSpan(0, 28)))
        {
            return null;
        }

        var found = Scan(file, BinaryPrimitives.ReadUInt64LittleEndian(file.AsSpan(16)));
        var growth = found.Where(f => f.Pieces is not null).Select(f => (f.End, Bytes: f.Growth)).ToList();
        if (growth.Count == 0)
        {
            return null;
        }

        int Moved(int offset) => offset + growth.Where(g => g.End <= offset).Sum(g => g.Bytes);

        var output = new ArrayBufferWriter<byte>(Moved(file.Length) + BlockLength);
        int copied = 0;
        foreach (var (envelope, pieces) in found)
        {
            output.Write(file.AsSpan(copied..envelope.Offset));
            var moved = envelope with { SyncedTo = Moved(envelope.SyncedTo) };
            if (pieces is null)
            {
                WriteEnvelope(output, moved);
                copied = envelope.Offset + LogEnvelope.Length;
                continue;
            }

            foreach (byte[] piece in pieces)
            {
                WriteEnvelope(output, moved with { FrameLength = piece.Length });
                output.Write(piece);
                Pad(output, 8);
            }

            copied = Math.Min(file.Length, envelope.Offset + LogEnvelope.Footprint(envelope.FrameLength));
        }

        output.Write(file.AsSpan(copied));
        Pad(output, BlockLength);
        byte[] rewritten = output.WrittenSpan.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(rewritten.AsSpan(8), To);
        BinaryPrimitives.WriteInt32LittleEndian(rewritten.AsSpan(12), rewritten.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(rewritten.AsSpan(28), Crc32C.Compute(rewritten.AsSpan(0, 28)));
        return rewritten;
    }

    /// <summary>The envelopes that release 0a67590 would have seen: it looked behind a bad frame's envelope, not into a good one.</summary>
    private static List<Found> Scan(ReadOnlySpan<byte> file, ulong sequence)
    {
        var found = new List<Found>();
        for (int at = HeaderLength; at + LogEnvelope.Length <= file.Length;)
        {
            if (!LogEnvelope.TryRead(file[at..], sequence, at, out var envelope))
            {
                at += 8;
                continue;
            }

            var rest = file[(at + LogEnvelope.Length)..];
            List<byte[]>? pieces = null;
            bool isGood = envelope.FrameLength <= rest.Length
                && (envelope.Kind == EnvelopeKind.Filler || LongFrames.TrySplit(rest[..envelope.FrameLength], out pieces));
            found.Add(new Found(envelope, pieces));
            at += isGood ? LogEnvelope.Footprint(envelope.FrameLength) : LogEnvelope.Length;
        }

        return found;
    }

    private static void WriteEnvelope(ArrayBufferWriter<byte> output, LogEnvelope envelope)
    {
        (envelope with { Offset = output.WrittenCount }).Write(output.GetSpan(LogEnvelope.Length));
        output.Advance(LogEnvelope.Length);
    }

    private static void Pad(ArrayBufferWriter<byte> output, int multiple) => output.Write(new byte[-output.WrittenCount & (multiple - 1)]);

    /// <param name="Pieces">The frames that replace the envelope's frame; null if that stays as it is.</param>
    private sealed record Found(LogEnvelope Envelope, List<byte[]>? Pieces)
    {
        public int End => Envelope.Offset + LogEnvelope.Footprint(Envelope.FrameLength);

        public int Growth => Pieces!.Sum(piece => LogEnvelope.Footprint(piece.Length)) - LogEnvelope.Footprint(Envelope.FrameLength);
    }
}
