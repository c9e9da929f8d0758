using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Startup;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>A backend that can take over any <see cref="SessionImage"/> of its database and role, and keeps that image current.</summary>
internal sealed class PooledBackend : ReportReader.IReceiver
{
    private const int MaxUnconfirmedBytes = 256 << 10;

    private readonly ReportReader _reader = new();
    private readonly ByteQueue _unconfirmed = new();
    private SessionImage? _image;
    private bool _withUnnamed;

    /// <summary>Takes over a backend with a <see cref="Backend.Report"/>; only in work that was posted to the loop.</summary>
    public PooledBackend(EventLoop loop, Backend backend, StartupPacket startup, ISocketOwner owner)
    {
        string key = "", generation = "";
        for (ReadOnlySpan<byte> report = backend.Report; Sections.Take(ref report, out char tag, out var section);)
        {
            if (tag == Sections.Identity)
            {
                Identity = section.ToArray();
            }

            if (tag is Sections.Identity or Sections.Key)
            {
                key += Encoding.Latin1.GetString(section);
            }
            else if (tag == Sections.Generation)
            {
                generation = Encoding.Latin1.GetString(section);
            }
        }

        Backend = backend;
        Key = new PoolKey(startup.Database, startup.User, backend.Admission, key);
        Wal = new FlushedWal(generation);
        ProcessId = SessionId.In(backend.Greeting) ?? backend.ProcessId;
        backend.Greeting.Clear();
        Socket = new RelaySocket(loop, backend.Connection, owner);
    }

    public Backend Backend { get; }

    public RelaySocket Socket { get; }

    public PoolKey Key { get; }

    public StatementLibrary Library { get; } = new();

    /// <summary>See <see cref="Sections.Identity"/>.</summary>
    public byte[] Identity { get; } = [];

    public FlushedWal Wal { get; }

    /// <summary>The process ID that <c>pg_stat_activity</c> shows for the backend, which is that of the session that it serves.</summary>
    public int ProcessId { get; private set; }

    /// <summary>Whether the backend must be closed, instead of handed over, when its session gives it up.</summary>
    public bool IsPrivate { get => field || IsCancelled; set; }

    /// <summary>Whether its session has sent a cancel request.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>Whether it has made an asynchronous commit that nobody has tried to flush.</summary>
    public bool HasUnflushed { get; set; }

    /// <summary>Whether it has its session's state. Until then nothing that it sends is meant for that client.</summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>Whether the next request must go through <see cref="HandOver"/>.</summary>
    public bool NeedsHandover => _image is null || IsOutdated;

    /// <summary>Whether the session has used a replica since this backend last served it, so that its state may have changed.</summary>
    public bool IsOutdated { get; set; }

    /// <summary>Whether a handover is on its way. No other may follow it yet: the confirmations do not name their handover.</summary>
    public bool AwaitsConfirmation => !IsConfirmed && !NeedsHandover;

    /// <summary>The error that ended it before it was confirmed. None of the client's messages has run.</summary>
    public Message? Refusal { get; private set; }

    /// <summary>What the client has sent behind a handover that is not confirmed.</summary>
    public ReadOnlySpan<byte> Unconfirmed => _unconfirmed.Span;

    /// <summary>Whether the client must wait for the confirmation before it sends more.</summary>
    public bool IsSaturated => _unconfirmed.Length > MaxUnconfirmedBytes;

    /// <summary>The bodies of the ParameterStatus messages that came with the confirmation; the session takes them.</summary>
    public List<byte[]> Parameters { get; } = [];

    /// <summary>The sampled commits that it has reported; the session takes them.</summary>
    public Queue<CommitTrace> Commits { get; } = new();

    bool ReportReader.IReceiver.TakesAll => !IsConfirmed;

    /// <summary>Fills the image of the session whose login opened this backend, from the backend's first report.</summary>
    public void InitializeImage(SessionImage image)
    {
        _image = image;
        IsConfirmed = true;
        Apply(image, Backend.Report);
    }

    /// <summary>Called when its session gives the backend up.</summary>
    public void Vacate() => (_image, IsConfirmed) = (null, false);

    /// <summary>Sends a session's state and, in the same write, the first bytes of its request.</summary>
    /// <remarks>Unless the request is whole, no answer would carry the confirmation, so a Flush precedes it.</remarks>
    public void HandOver(SessionImage image, ReadOnlySpan<byte> request, bool isWhole, ArrayBufferWriter<byte> buffer)
    {
        _image = image;
        ProcessId = image.ProcessId;
        IsConfirmed = IsOutdated = false;
        _withUnnamed = !Frames.ReplacesUnnamed(request);
        image.WriteHandover(buffer, Library, _withUnnamed);
        buffer.Write(isWhole ? default : Frames.Flush);
        buffer.Write(request);
        _unconfirmed.Append(request);
        Socket.Send(buffer.WrittenSpan);
    }

    /// <summary>Sends further bytes of the client.</summary>
    public void Send(ReadOnlySpan<byte> request)
    {
        if (!_unconfirmed.IsEmpty)
        {
            _unconfirmed.Append(request);
        }

        Socket.Send(request);
    }

    /// <summary>See <see cref="ReportReader.Filter"/>.</summary>
    public ReadOnlySpan<byte> Filter(ReadOnlySpan<byte> data, Span<byte> spare) => _reader.Filter(data, spare, this);

    void ReportReader.IReceiver.Receive(ReadOnlySpan<byte> message)
    {
        var body = message[Message.HeaderLength..];
        switch (message[0])
        {
            case ReportReader.Type when _image is not null:
                Apply(_image, body);
                break;
            case (byte)'S' when _image is not null:
                Parameters.Add(body.ToArray());
                break;
            case (byte)'E':
            case (byte)'N' when ErrorResponse.Field(body, 'R') == "quickdie":
                Refusal ??= new Message(message.ToArray());
                break;
        }
    }

    private void Apply(SessionImage image, ReadOnlySpan<byte> report)
    {
        while (Sections.Take(ref report, out char tag, out var section))
        {
            switch (tag)
            {
                case Sections.Confirmed:
                    IsConfirmed = true;
                    _unconfirmed.Clear();
                    image.NoteHandover(Wal, _withUnnamed);
                    break;
                case Sections.Private:
                    IsPrivate = true;
                    break;
                case Sections.Trace:
                    Commits.Enqueue(Sections.ReadTrace(section));
                    break;
                case Sections.Commit:
                    long end = BinaryPrimitives.ReadInt64LittleEndian(section);
                    Wal.End = BinaryPrimitives.ReadInt64LittleEndian(section[sizeof(long)..]);
                    HasUnflushed = Wal.End < end;
                    if (section[2 * sizeof(long)] != 0)
                    {
                        image.NoteCommit(Wal, end);
                    }

                    break;
                default:
                    image.Apply(tag, section);
                    break;
            }
        }
    }
}
