using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>Enumerates a frame's entries: <c>foreach (var entry in frame.Entries)</c>. Allocates nothing.</summary>
public ref struct LogFrameReader
{
    private readonly ulong _epoch;
    private readonly Lsn _end;
    private readonly bool _checksEntries;
    private ReadOnlySpan<byte> _rest;
    private Lsn _prevEnd;
    private int _left;
    private LogEntry _current;
    private bool _begun;

    internal LogFrameReader(LogFrame frame, bool checksEntries = true)
    {
        _checksEntries = checksEntries;
        _epoch = frame.Epoch;
        _prevEnd = frame.PrevEnd;
        _end = frame.End;
        _left = frame.Count;
        _rest = frame.Bytes[LogFrame.HeaderLength..];
    }

    public readonly LogEntry Current => _current;

    public readonly LogFrameReader GetEnumerator() => this;

    /// <exception cref="LogFrameException">The next entry is damaged.</exception>
    public bool MoveNext()
    {
        if (_left == 0)
        {
            if (_rest.Length != 0 || _prevEnd != _end)
            {
                throw WrongEnd();
            }

            return false;
        }

        if (_rest.Length < 5)
        {
            throw Damaged();
        }

        var kind = (LogEntryKind)_rest[0];
        uint crc = BinaryPrimitives.ReadUInt32LittleEndian(_rest[1..]);
        int at = 5;
        ulong endDelta = ReadVarint(ref at);
        ulong startDelta = ReadVarint(ref at);
        ulong mask = ReadVarint(ref at);
        ulong length = ReadVarint(ref at);
        _rest = _rest[at..];
        if (!kind.IsKnown() || length > (ulong)Math.Min(_rest.Length, LogFrame.MaxBodyLength) || endDelta == 0
            || endDelta > _end.Value - _prevEnd.Value || startDelta == 0 || startDelta > _prevEnd.Value + endDelta)
        {
            throw Damaged();
        }

        Lsn end = _prevEnd + endDelta;
        if (!LogFrameWriter.Follows(kind, new Lsn(end.Value - startDelta), _prevEnd, _begun, _current.Kind, _current.Start))
        {
            throw Damaged();
        }

        _begun = true;
        var body = _rest[..(int)length];
        _rest = _rest[(int)length..];
        _current = new LogEntry
        {
            Kind = kind,
            Epoch = _epoch,
            PrevEnd = _prevEnd,
            Start = new Lsn(end.Value - startDelta),
            End = end,
            GroupMask = mask,
            Body = body,
        };
        if (_checksEntries && LogFrameWriter.EntryCrc(_current) != crc)
        {
            throw WrongCrc();
        }

        _prevEnd = end;
        _left--;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly ulong ReadVarint(scoped ref int at)
    {
        var rest = _rest;
        ulong value = 0;
        for (int shift = 0; (uint)at < (uint)rest.Length && shift < 64; shift += 7)
        {
            byte b = rest[at++];
            value |= (ulong)(b & 0x7F) << shift;
            if (b < 0x80)
            {
                return value;
            }
        }

        throw Damaged();
    }

    private readonly LogFrameException WrongEnd() =>
        new($"log frame ends at {_prevEnd} with {_rest.Length} bytes left over; its header says {_end}");

    private readonly LogFrameException WrongCrc() => new($"log entry that ends at {_current.End} (epoch {_epoch}) fails its CRC");

    private readonly LogFrameException Damaged() => new($"log entry after {_prevEnd} (epoch {_epoch}) is damaged");
}
