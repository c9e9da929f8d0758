using Redoubt.Streaming.Events.Values;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Events;

/// <summary>Puts encoded rows into Debezium's envelope. What all events of a transaction or a snapshot share is formatted once.</summary>
internal sealed class EnvelopeWriter(TimeProvider clock)
{
    private readonly ByteBuffer _event = new();
    private readonly ByteBuffer _sourceMillis = new();
    private readonly ByteBuffer _sequence = new();
    private readonly ByteBuffer _sourceMicros = new();
    private readonly ByteBuffer _xid = new();
    private readonly ByteBuffer _now = new();
    private readonly ByteBuffer _tail = new();
    private (TableEncoder? Table, char Operation, ulong Lsn) _tailOf;
    private long? _nowMillis;
    private ulong? _positionLsn;

    /// <summary>Begins a transaction or, without <paramref name="xid"/>, a snapshot.</summary>
    public void Begin(ulong positionLsn, long unixMicros, uint? xid)
    {
        _positionLsn = positionLsn;
        _nowMillis = null;
        _sourceMillis.Clear();
        _sourceMillis.WriteNumber(unixMicros / 1000);
        _sourceMillis.Write(xid is null ? ",\"snapshot\":\"true\""u8 : ",\"snapshot\":\"false\""u8);
        _sourceMicros.Clear();
        _sourceMicros.Write("\\\"]\""u8);
        WriteFineTimes(_sourceMicros, unixMicros);
        _sequence.Clear();
        _xid.Clear();
        if (xid is { } id)
        {
            _sequence.Write("\"[\\\""u8);
            _sequence.WriteNumber(positionLsn);
            _sequence.Write("\\\",\\\""u8);
            _xid.WriteNumber(id);
        }
        else
        {
            _sequence.Write("\"[null,\\\""u8);
            _xid.Write("null"u8);
        }

        _xid.Write(",\"lsn\":"u8);
    }

    /// <summary>Adds one event to the batch, whole or not at all.</summary>
    public void Write(
        TableEncoder table, char operation, EncodedRow? key, EncodedRow? before, EncodedRow? after, ulong lsn, long index, EventBatch batch)
    {
        var json = _event;
        int keyLength = WriteKey(table, key);
        if (table.Schemas is { } schemas)
        {
            json.Write(schemas.OfValue(before, after));
        }

        json.Write("{\"before\":"u8);
        json.Write(before is null ? "null"u8 : before.Json);
        json.Write(",\"after\":"u8);
        json.Write(after is null ? "null"u8 : after.Json);
        Add(table, keyLength, Tail(table, operation, lsn), index, batch);
    }

    public void WriteTombstone(TableEncoder table, EncodedRow key, long index, EventBatch batch) =>
        Add(table, WriteKey(table, key), [], index, batch);

    private static void WriteFineTimes(ByteBuffer json, long unixMicros)
    {
        json.Write(",\"ts_us\":"u8);
        json.WriteNumber(unixMicros);
        json.Write(",\"ts_ns\":"u8);
        json.WriteNumber(unixMicros * 1000);
    }

    private int WriteKey(TableEncoder table, EncodedRow? key)
    {
        _event.Clear();
        if (key is not null && table.Schemas is { } schemas)
        {
            _event.Write(schemas.OfKey(key));
            _event.Write(key.Json);
            _event.Write((byte)'}');
        }
        else if (key is not null)
        {
            _event.Write(key.Json);
        }

        return _event.Length;
    }

    private void Add(TableEncoder table, int keyLength, ReadOnlySpan<byte> tail, long index, EventBatch batch)
    {
        ulong lsn = _positionLsn ?? throw new InvalidDataException("A change has come before the beginning of a transaction.");
        var target = batch.Bytes.GetSpan(_event.Length + tail.Length);
        _event.Written.CopyTo(target);
        tail.CopyTo(target[_event.Length..]);
        batch.Bytes.Advance(_event.Length + tail.Length);
        batch.Add(table.Topic, new EventPosition(lsn, index), keyLength);
    }

    /// <summary>All that follows <c>after</c>. The rows of a snapshot, or of one WAL record, share it for a millisecond.</summary>
    private ReadOnlySpan<byte> Tail(TableEncoder table, char operation, ulong lsn)
    {
        var json = _tail;
        if (!RefreshTime() && table == _tailOf.Table && operation == _tailOf.Operation && lsn == _tailOf.Lsn)
        {
            return json.Written;
        }

        _tailOf = (table, operation, lsn);
        json.Clear();
        json.Write(table.SourceStart);
        json.Write(_sourceMillis.Written);
        json.Write(table.SourceDatabase);
        json.Write(_sequence.Written);
        int lsnAt = json.Length;
        json.WriteNumber(lsn);
        var lsnText = json.Written[lsnAt..];
        json.Write(_sourceMicros.Written);
        json.Write(table.SourceTable);
        json.Write(_xid.Written);
        json.Write(lsnText);
        json.Write(",\"xmin\":null},\"transaction\":null,\"op\":\""u8);
        json.Write((byte)operation);
        json.Write(_now.Written);
        json.Write(table.Schemas is null ? "}"u8 : "}}"u8);
        return json.Written;
    }

    /// <summary>Formats the times that follow <c>op</c>, for each transaction and then once a millisecond. True if it did.</summary>
    private bool RefreshTime()
    {
        long micros = (clock.GetUtcNow().UtcTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;
        if (micros / 1000 == _nowMillis)
        {
            return false;
        }

        _nowMillis = micros / 1000;
        _now.Clear();
        _now.Write("\",\"ts_ms\":"u8);
        _now.WriteNumber(micros / 1000);
        WriteFineTimes(_now, micros);
        return true;
    }
}
