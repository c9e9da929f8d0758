using Redoubt.Streaming.Events.Values;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Events;

/// <summary>
/// Turns pgoutput's changes and COPY's rows into events (docs/reference/change-events.md). Both are split into the texts of their values,
/// which one writer then converts. The session needs <see cref="SessionSettings"/>. Malformed input is an
/// <see cref="InvalidDataException"/>. One instance serves one thread.
/// </summary>
internal sealed class EventEncoder(TimeProvider? clock = null)
{
    /// <summary>A changed key makes a delete, a tombstone and a create, so each change reserves three positions.</summary>
    private const int MostEventsOfChange = 3;

    private readonly EnvelopeWriter _envelope = new(clock ?? TimeProvider.System);
    private readonly EncodedRow _before = new();
    private readonly EncodedRow _after = new();
    private readonly EncodedRow _oldKey = new();
    private readonly EncodedRow _key = new();
    private readonly ByteBuffer _unescaped = new();
    private Field[] _fields = [];
    private ulong _snapshotLsn;

    public void Begin(in BeginMessage begin) => _envelope.Begin(begin.CommitLsn, begin.CommitMicros, begin.Xid);

    /// <summary>Writes the one to three events of an insert, an update or a delete.</summary>
    /// <param name="table">Built from the table's last Relation message.</param>
    /// <param name="change">The number of the change in its transaction, from 0.</param>
    public void WriteChange(TableEncoder table, ReadOnlySpan<byte> message, ulong lsn, long change, EventBatch batch)
    {
        int count = table.Row.Columns.Length;
        var fields = Fields(2 * count);
        var before = fields[..count];
        var after = fields[count..];
        var old = PgOutput.ReadChange(message, table.Table.Id, before, after);
        var kind = (PgOutputKind)message[0];
        long index = change * MostEventsOfChange;
        EncodedRow? oldKey = null;
        if (old != OldTuple.None)
        {
            _before.Encode(table.Row, message, before);
            oldKey = EncodeKey(_oldKey, table, message, before);
        }

        if (kind == PgOutputKind.Delete)
        {
            if (old == OldTuple.Identity && !table.HasKey)
            {
                // Without a replica identity, the WAL has nothing of the row.
                _envelope.Write(table, 'd', null, null, null, lsn, index, batch);
                return;
            }

            WriteDelete(table, oldKey, lsn, index, batch);
            return;
        }

        if (old != OldTuple.None)
        {
            TakeUnchanged(before, after);
        }

        _after.Encode(table.Row, message, after);
        var key = EncodeKey(_key, table, message, after);
        if (oldKey is not null && !oldKey.Json.SequenceEqual(_key.Json))
        {
            WriteDelete(table, oldKey, lsn, index, batch);
            _envelope.Write(table, 'c', key, null, _after, lsn, index + 2, batch);
            return;
        }

        // Only REPLICA IDENTITY FULL gives an image of the old row. PostgreSQL also sends an old key that is merely stored out of line.
        char operation = kind == PgOutputKind.Insert ? 'c' : 'u';
        _envelope.Write(table, operation, key, old == OldTuple.Full ? _before : null, _after, lsn, index, batch);
    }

    public void WriteTruncate(TableEncoder table, ulong lsn, long change, EventBatch batch)
    {
        if (!table.SkipsTruncates)
        {
            _envelope.Write(table, 't', null, null, null, lsn, change * MostEventsOfChange, batch);
        }
    }

    /// <summary>Begins rows as of <paramref name="pinLsn"/>. Their positions are below that of a commit that begins there.</summary>
    public void BeginSnapshot(ulong pinLsn, long unixMicros)
    {
        ArgumentOutOfRangeException.ThrowIfZero(pinLsn);
        _snapshotLsn = pinLsn;
        _envelope.Begin(pinLsn - 1, unixMicros, xid: null);
    }

    /// <summary>Writes an event for each whole line of the output of <see cref="TableShape.CopyCommand"/>.</summary>
    /// <param name="firstIndex">Is added to each row's <c>ctid</c> for its position.</param>
    /// <returns>The number of bytes used; the rest begins the next line.</returns>
    public int WriteRows(TableEncoder table, ReadOnlySpan<byte> copyText, EventBatch batch, long firstIndex = 0)
    {
        var fields = Fields(table.Row.Columns.Length);
        int used = 0;
        for (int length; (length = copyText[used..].IndexOf((byte)'\n')) >= 0; used += length + 1)
        {
            var line = copyText.Slice(used, length);
            long index = firstIndex + CopyText.TakeRowId(ref line);
            var data = CopyText.Split(line, fields, _unescaped);
            _after.Encode(table.Row, data, fields);
            _envelope.Write(table, 'r', EncodeKey(_key, table, data, fields), null, _after, _snapshotLsn, index, batch);
        }

        return used;
    }

    /// <summary>Tells consumers to forget the topic's rows before a snapshot. No row has its position: items count from 1.</summary>
    public void WriteSnapshotTruncate(TableEncoder table, EventBatch batch) => WriteTruncate(table, _snapshotLsn, 0, batch);

    /// <summary>An unchanged value is not null, so a null in the old tuple is a column outside the replica identity.</summary>
    private static void TakeUnchanged(ReadOnlySpan<Field> before, Span<Field> after)
    {
        for (int i = 0; i < after.Length; i++)
        {
            if (after[i].IsUnchanged && !before[i].IsNull)
            {
                after[i] = before[i];
            }
        }
    }

    private static EncodedRow? EncodeKey(EncodedRow key, TableEncoder table, ReadOnlySpan<byte> data, ReadOnlySpan<Field> fields)
    {
        if (!table.HasKey)
        {
            return null;
        }

        foreach (var column in table.Key.Columns)
        {
            if (fields[column.Place].IsUnchanged)
            {
                throw new InvalidDataException($"A change for the topic {table.Topic} lacks the value of a key column.");
            }
        }

        key.Encode(table.Key, data, fields);
        return key;
    }

    private void WriteDelete(TableEncoder table, EncodedRow? key, ulong lsn, long index, EventBatch batch)
    {
        _envelope.Write(table, 'd', key, _before, null, lsn, index, batch);
        if (key is not null)
        {
            _envelope.WriteTombstone(table, key, index + 1, batch);
        }
    }

    private Span<Field> Fields(int count)
    {
        if (_fields.Length < count)
        {
            _fields = new Field[count];
        }

        return _fields.AsSpan(0, count);
    }
}
