using System.Collections.Immutable;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.Internal;
using NpgsqlTypes;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>Turns the decoder's pgoutput messages into events. It allocates nothing for a row.</summary>
/// <param name="options">The stream's.</param>
/// <param name="destination">Tells the position to begin at, and the tables.</param>
/// <param name="batches">Takes the events.</param>
/// <param name="types">A session on the decoder, to describe tables.</param>
internal sealed class ChangeReader(StreamOptions options, Destination destination, BatchExchange batches, NpgsqlConnection types)
{
    private const int UsualMessageBytes = 64 << 10;

    private readonly StreamPosition _start = destination.Position;
    private readonly TableCatalog _catalog = new();
    private readonly EventEncoder _encoder = new();
    private readonly Dictionary<uint, TableEncoder> _encoders = [];

    /// <summary>A change of more bytes may be refused. Less than the limit, which also covers an event's headers.</summary>
    private readonly int _riskyBytes =
        options.Definition.Kafka is { } kafka ? (kafka.MaxEventBytes ?? KafkaTarget.DefaultMaxEventBytes) - 256 : int.MaxValue;
    private ImmutableDictionary<string, TableState>? _tables;
    private Dictionary<uint, TableState> _live = [];
    private byte[] _message = new byte[UsualMessageBytes];
    private Lsn _commit;
    private ChangeCursor _cursor;

    /// <summary>Up to where the destination has the open transaction from an earlier run.</summary>
    private ChangeCursor? _sent;

    /// <summary>Ends only with an exception.</summary>
    public async Task RunAsync(LogicalReplicationConnection connection, CancellationToken cancellation)
    {
        string name = options.Definition.Slot;
        var messages = connection.StartLogicalReplication(
            new Slot(name),
            cancellation,
            new NpgsqlLogSequenceNumber(_start.Lsn.Value),
            [new("proto_version", "1"), new("publication_names", name)]);
        await foreach (var message in messages)
        {
            int length = Read(message.Data);
            switch (PgOutput.KindOf(_message.AsSpan(0, length)))
            {
                case PgOutputKind.Insert or PgOutputKind.Update or PgOutputKind.Delete or PgOutputKind.Truncate:
                    var record = new Lsn((ulong)message.WalStart);
                    while (!TryWrite(_message.AsSpan(0, length), record))
                    {
                        await batches.FlushAsync(_cursor.Changes > 0 ? _cursor : null, cancellation);
                    }

                    break;
                case PgOutputKind.Begin:
                    var begin = BeginMessage.Parse(_message.AsSpan(0, length));
                    while (!batches.TryEnter(new Lsn(begin.CommitLsn), begin.CommitMicros))
                    {
                        await Task.Delay(options.PollInterval / 10, cancellation);
                    }

                    Begin(begin);
                    if (batches.Filling.Bytes.WrittenCount >= options.BatchBytes / 2)
                    {
                        await batches.FlushAsync(null, cancellation);
                    }

                    break;
                case PgOutputKind.Commit:
                    batches.Leave(new Lsn(CommitMessage.Parse(_message.AsSpan(0, length)).EndLsn));
                    break;
                case PgOutputKind.Relation:
                    await DescribeAsync(RelationMessage.Parse(_message.AsSpan(0, length)), cancellation);
                    break;
                case PgOutputKind.Type:
                    _catalog.Learn(TypeMessage.Parse(_message.AsSpan(0, length)));
                    break;
                case PgOutputKind.Origin:
                    break;
                case var kind:
                    throw new InvalidDataException($"pgoutput has sent a message of kind {kind}, which was not asked for.");
            }
        }

        throw new StreamException(StreamReasons.DatabaseUnavailable, "The decoder has ended the replication.");
    }

    /// <summary>Npgsql has nearly every message in its buffer, where an asynchronous read costs more than the message.</summary>
    private int Read(Stream data)
    {
        int length = (int)data.Length;
        if (length > _message.Length || (_message.Length > options.BatchBytes && length <= UsualMessageBytes))
        {
            _message = GC.AllocateUninitializedArray<byte>(Math.Max(length, UsualMessageBytes));
        }

        data.ReadExactly(_message, 0, length);
        return length;
    }

    private void Begin(in BeginMessage begin)
    {
        bool isFirst = !_commit.IsValid;
        (_commit, _cursor, _sent) = (new Lsn(begin.CommitLsn), default, isFirst ? _start.Split : null);
        if (_sent is not null && _commit != _start.Lsn)
        {
            throw new InvalidDataException($"The decoder has sent the transaction at {_commit}, but the position is {_start.Lsn}.");
        }

        _encoder.Begin(begin);
        if (destination.State is var state && state.Tables != _tables)
        {
            (_tables, _live) = (state.Tables, state.Live.ToDictionary(table => table.Oid));
        }
    }

    private async Task DescribeAsync(RelationMessage relation, CancellationToken cancellation)
    {
        if (!_live.TryGetValue(relation.Id, out var table))
        {
            return;
        }

        var shape = await _catalog.DescribeAsync(types, relation, cancellation);
        _encoders[relation.Id] = new TableEncoder(options.Definition, shape, table.Topic);
        if (_commit >= table.Since && !table.IsLeaving && !shape.KeyForms(options.Definition.IncludeSchema).SequenceEqual(table.Key))
        {
            await destination.CommitAsync(null, state => state.Leave([table]), cancellation);
        }
    }

    /// <returns>False when the batch must be committed first.</returns>
    private bool TryWrite(ReadOnlySpan<byte> message, Lsn record)
    {
        var next = _cursor.After(record);
        if (_sent is { } sent)
        {
            if (!next.IsBeyond(sent))
            {
                _cursor = next;
                return true;
            }

            (_cursor, _sent, next) = (sent, null, next with { Changes = sent.Changes + 1 });
        }

        var batch = batches.Filling;
        var (events, bytes) = (batch.Events.Count, batch.Bytes.WrittenCount);
        if (bytes >= options.BatchBytes)
        {
            return false;
        }

        if (PgOutput.KindOf(message) == PgOutputKind.Truncate)
        {
            foreach (uint relation in PgOutput.TruncatedRelations(message))
            {
                if (EncoderOf(relation) is { } truncated)
                {
                    _encoder.WriteTruncate(truncated, record.Value, _cursor.Changes, batch);
                }
            }
        }
        else if (EncoderOf(PgOutput.RelationOf(message)) is { } table)
        {
            _encoder.WriteChange(table, message, record.Value, _cursor.Changes, batch);
        }

        // If the destination refuses it, the stream stops exactly there.
        if (events > 0 && batch.Bytes.WrittenCount - bytes > _riskyBytes)
        {
            batch.Rewind(events);
            return false;
        }

        _cursor = next;
        return true;
    }

    /// <returns>Null for a table that is not the stream's, or whose snapshot has the transaction.</returns>
    private TableEncoder? EncoderOf(uint relation) =>
        _live.TryGetValue(relation, out var table) && _commit >= table.Since ? _encoders[relation] : null;

    private sealed class Slot(string name) : LogicalReplicationSlot("pgoutput", new ReplicationSlotOptions(name));
}
