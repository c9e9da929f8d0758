using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>A replica's answer to one request. The client gets all of it, or none.</summary>
internal sealed class ReplicaAnswer
{
    /// <summary>A longer answer is discarded, and the primary gets the request.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>The messages for the client.</summary>
    public ByteQueue Bytes { get; } = new();

    /// <summary>The bodies of its ParameterStatus messages, which are not in <see cref="Bytes"/>.</summary>
    public List<byte[]> Parameters { get; } = [];

    /// <summary>The sections that are meant for the session's image.</summary>
    public List<(char Tag, byte[] Bytes)> Changes { get; } = [];

    public Verdict Verdict { get; private set; }

    /// <summary>The first ErrorResponse.</summary>
    public Message? Error { get; private set; }

    /// <summary>How many commands have completed.</summary>
    public int Commands { get; private set; }

    /// <summary>How many of those were queries.</summary>
    public int Reads { get; private set; }

    /// <summary>Whether the request has left a portal with more rows to fetch.</summary>
    public bool IsSuspended { get; private set; }

    /// <summary>Whether the request has left state that cannot follow the session to another backend.</summary>
    public bool HasObstacle { get; private set; }

    /// <summary>Whether the request has left traces in the backend that another session could see.</summary>
    public bool HasTraces { get; private set; }

    /// <summary>The transaction status of its ReadyForQuery; 0 before that arrives.</summary>
    public char Status { get; private set; }

    /// <summary>Whether the backend has yet to confirm a handover. Until then its messages are not for the client.</summary>
    public bool AwaitsConfirmation { get; set; }

    public void Clear()
    {
        Changes.Clear();
        ClearForNextRequest();
    }

    /// <summary>Clears all but <see cref="Changes"/>, which are applied only when the transaction ends.</summary>
    public void ClearForNextRequest()
    {
        Bytes.Clear();
        Parameters.Clear();
        Verdict = default;
        Error = null;
        IsSuspended = false;
        HasObstacle = false;
        HasTraces = false;
        Status = default;
        Commands = Reads = 0;
    }

    public void Add(ReadOnlySpan<byte> message)
    {
        var body = message[Message.HeaderLength..];
        switch (message[0])
        {
            case ReportReader.Type:
                AddReport(body);
                return;
            case ReadOrder.Type:
                Verdict = Verdict.Parse(body);
                return;
            case (byte)'E':
                Error ??= new Message(message.ToArray());
                break;
            case (byte)'S':
                // A handover lists all. Only a reload can have changed one, and the others describe the server.
                if (!AwaitsConfirmation || body.StartsWith("DateStyle\0"u8) || body.StartsWith("TimeZone\0"u8)
                    || body.StartsWith("IntervalStyle\0"u8) || body.StartsWith("standard_conforming_strings\0"u8))
                {
                    Parameters.Add(body.ToArray());
                }

                return;
        }

        if (!AwaitsConfirmation)
        {
            IsSuspended |= message[0] == 's';
            Commands += message[0] is (byte)'C' or (byte)'s' ? 1 : 0;
            Reads += Frames.EndsRead((char)message[0], body) ? 1 : 0;
            Status = message[0] == 'Z' ? (char)body[0] : Status;
            Bytes.Append(message);
        }
    }

    // The digest of parameters and the generation describe the replica, not the session.
    private void AddReport(ReadOnlySpan<byte> report)
    {
        while (Sections.Take(ref report, out char tag, out var section))
        {
            AwaitsConfirmation &= tag != Sections.Confirmed;
            HasObstacle |= tag == Sections.Obstacles && !section.IsEmpty;
            HasTraces |= tag == Sections.Private;
            if (tag is 'S' or 'Q' or 'H' or 'M' or 'F'
                or Sections.Prepared or Sections.Deallocated or Sections.Unnamed or Sections.Options)
            {
                Changes.Add((tag, section.ToArray()));
            }
        }
    }
}
