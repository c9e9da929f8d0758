using System.Buffers.Binary;
using System.Net;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>Takes the messages that are meant for the gateway out of a backend's stream, which comes in pieces of any size.</summary>
internal sealed class ReportReader
{
    /// <summary>The type of reports and of handovers.</summary>
    public const byte Type = (byte)Backend.ReportType;

    // pgshim's limits for named statements, the unnamed one and settings, and some to spare.
    private const int MaxMessageBytes = 64 << 20;

    private readonly ByteQueue _partial = new();
    private int _headerBytes;
    private uint _length;
    private long _remaining;
    private bool _isTaken;

    /// <summary>Gets the messages that are taken out.</summary>
    internal interface IReceiver
    {
        /// <summary>Whether the next message is taken whatever its type.</summary>
        bool TakesAll { get; }

        /// <summary>Gets a whole message, with its header.</summary>
        void Receive(ReadOnlySpan<byte> message);
    }

    /// <param name="spare">A buffer for the result, at least as long as <paramref name="data"/>.</param>
    /// <param name="receiver">Is called before this returns.</param>
    /// <returns>A part of <c>data</c> if the remaining bytes are contiguous there; otherwise a part of <c>spare</c>.</returns>
    public ReadOnlySpan<byte> Filter(ReadOnlySpan<byte> data, Span<byte> spare, IReceiver receiver)
    {
        int copied = 0, passFrom = 0;
        for (int at = 0; at < data.Length;)
        {
            int start = at;
            if (_headerBytes == 0)
            {
                _isTaken = data[at] == Type || receiver.TakesAll;
            }

            bool isComplete = Skip(data, ref at);
            if (!_isTaken)
            {
                continue;
            }

            data[passFrom..start].CopyTo(spare[copied..]);
            copied += start - passFrom;
            passFrom = at;
            if (isComplete && _partial.IsEmpty)
            {
                receiver.Receive(data[start..at]);
                continue;
            }

            _partial.Append(data[start..at]);
            if (isComplete)
            {
                receiver.Receive(_partial.Span);
                _partial.Clear();
            }
        }

        if (copied == 0)
        {
            return data[passFrom..];
        }

        data[passFrom..].CopyTo(spare[copied..]);
        return spare[..(copied + data.Length - passFrom)];
    }

    /// <returns>Whether it has reached the end of the message.</returns>
    private bool Skip(ReadOnlySpan<byte> data, ref int at)
    {
        if (_headerBytes < MessageTracker.HeaderBytes)
        {
            if (_headerBytes == 0 && data.Length - at >= MessageTracker.HeaderBytes)
            {
                _length = BinaryPrimitives.ReadUInt32BigEndian(data[(at + 1)..]);
                _headerBytes = MessageTracker.HeaderBytes;
                at += MessageTracker.HeaderBytes;
            }

            // A header in pieces is read byte by byte. The type, its first byte, is shifted out of the 32 bits again.
            for (; _headerBytes < MessageTracker.HeaderBytes; _headerBytes++)
            {
                if (at == data.Length)
                {
                    return false;
                }

                _length = (_length << 8) | data[at++];
            }

            if (_length < sizeof(int) || (_isTaken && _length > MaxMessageBytes))
            {
                throw new ProtocolViolationException("the server sent an invalid message length");
            }

            _remaining = _length - sizeof(int);
        }

        int count = (int)Math.Min(_remaining, data.Length - at);
        at += count;
        _remaining -= count;
        _headerBytes = _remaining == 0 ? 0 : _headerBytes;
        return _remaining == 0;
    }
}
