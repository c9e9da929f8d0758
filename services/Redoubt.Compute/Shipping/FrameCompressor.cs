using System.Buffers;
using System.Buffers.Binary;
using Redoubt.Protocol;

namespace Redoubt.Compute.Shipping;

/// <summary>Compresses each large shipment of a group once for all copies, when it is first sent. Thread-safe.</summary>
internal sealed class FrameCompressor(TimeProvider time)
{
    /// <summary>Shipments up to this size are not compressed, because they may be sent together with others.</summary>
    private const int LeastBytes = GroupLog.Together;

    /// <summary>After a frame that does not shrink by a fifth, this many are sent uncompressed.</summary>
    private const int SkippedAfterFailure = 15;

    /// <summary>Compression takes at most one eighth of the time, because commits wait for the compressing thread.</summary>
    private const int TimeParts = 8;

    private readonly Lock _gate = new();
    private long _paidUntil;
    private long _nextTried;

    /// <param name="shipment">The caller must hold a reference to it, which also keeps the result alive.</param>
    /// <returns>The shortest form of its message.</returns>
    public ReadOnlyMemory<byte> MessageOf(Shipment shipment)
    {
        if (shipment.Length <= LeastBytes)
        {
            return shipment.Message;
        }

        lock (_gate)
        {
            if (shipment.Sequence >= _nextTried)
            {
                _nextTried = shipment.Sequence + 1;
                long began = time.GetTimestamp();
                if (began >= _paidUntil)
                {
                    shipment.Compressed = Compress(shipment.Message.Span);
                    _nextTried += shipment.Compressed is null ? SkippedAfterFailure : 0;

                    // Up to a second of unused time counts.
                    _paidUntil = Math.Max(_paidUntil, began - time.TimestampFrequency) + (TimeParts * (time.GetTimestamp() - began));
                }
            }

            return (shipment.Compressed ?? shipment).Message;
        }
    }

    private static Shipment? Compress(ReadOnlySpan<byte> batch)
    {
        const int Header = LogStream.BatchHeaderLength;
        int most = batch.Length / 5 * 4;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(most);
        int length = CompressedFrame.Write(batch[Header..], buffer.AsSpan(Header..most));
        if (length == 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
            return null;
        }

        batch[..Header].CopyTo(buffer);
        BinaryPrimitives.WriteInt32LittleEndian(buffer, Header - sizeof(int) + length);
        return new Shipment(buffer, Header + length);
    }
}
