using System.Buffers.Binary;
using System.Net;
using Redoubt.Gateway.Relay;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>
/// Discards the held requests of a client that has cancelled, and answers them with errors. All are discarded, because a driver sends
/// <c>BEGIN</c> or <c>DISCARD ALL</c> and the statement that relies on it in one write.
/// </summary>
/// <param name="error">The answer to each request; null for the usual error after a cancel request.</param>
internal sealed class CancelledRequests(byte[]? error = null)
{
    private const int MaxAnswerBytes = 4 << 20;

    private static readonly byte[] Error = ErrorResponse.Build("ERROR", "57014", "canceling statement due to user request");

    private readonly ByteQueue _answers = new();
    private int _remaining;
    private bool _skipsToSync;
    private bool _isReported;

    /// <summary>Whether the last request that began is discarded to its end.</summary>
    public bool IsComplete => IsBetweenMessages && !_skipsToSync;

    /// <summary>Whether the error fails an open transaction.</summary>
    public bool IsInTransaction { get; set; }

    public bool IsBetweenMessages => _remaining == 0;

    /// <summary>Whether the client has seen the error and has ended its request, so that what follows is new.</summary>
    public bool IsOver => _isReported && IsComplete;

    private ReadOnlySpan<byte> Ready => IsInTransaction ? "Z\0\0\0\u0005E"u8 : Frames.ReadyIdle;

    /// <summary>Takes messages from the front, up to a Terminate or an incomplete header.</summary>
    /// <exception cref="ProtocolViolationException">A type or a length is invalid, or the requests do not end.</exception>
    public void Discard(ByteQueue held)
    {
        while (!held.IsEmpty && !IsOver)
        {
            if (IsBetweenMessages)
            {
                if (held.Length < MessageTracker.HeaderBytes || held.Span[0] == 'X')
                {
                    return;
                }

                Begin(held.Span[0], BinaryPrimitives.ReadInt32BigEndian(held.Span[1..]));
            }

            int count = Math.Min(_remaining, held.Length);
            held.Consume(count);
            _remaining -= count;
        }
    }

    public void Report(RelaySocket client)
    {
        client.Send(_answers.Span);
        _answers.Clear();
        _isReported = true;
    }

    private void Begin(byte type, int length)
    {
        if (length < sizeof(int) || length > MessageTracker.LimitOf(type))
        {
            throw new ProtocolViolationException("invalid message length");
        }

        if (_answers.Length > MaxAnswerBytes)
        {
            throw new ProtocolViolationException("too many requests follow a cancelled one");
        }

        // As PostgresMain: after an error in the extended protocol, everything up to the next Sync is skipped.
        _remaining = 1 + length;
        switch ((char)type)
        {
            case 'S':
                _answers.Append(Ready);
                _skipsToSync = false;
                break;
            case 'Q' or 'F' when !_skipsToSync:
                _answers.Append(error ?? Error);
                _answers.Append(Ready);
                break;
            case 'P' or 'B' or 'D' or 'E' or 'C' when !_skipsToSync:
                _answers.Append(error ?? Error);
                _skipsToSync = true;
                break;
        }
    }
}
