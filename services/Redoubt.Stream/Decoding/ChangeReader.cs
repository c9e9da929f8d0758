using Npgsql.Replication;
using Npgsql.Replication.Internal;
using NpgsqlTypes;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>Turns the decoder's pgoutput messages into events. It allocates nothing for a row.</summary>
internal sealed class ChangeReader(
    StreamOptions options, Destination destination, BatchExchange batches, TableRoutes routes, Transcoder transcoder)
{
    private const int UsualMessageBytes = 64 << 10;

    private readonly StreamPosition _start = destination.Position;
    private readonly EventEncoder _encoder = new();

    /// <summary>A change of more bytes may be refused. Less than the limit, which also covers an event's headers.</summary>
    private readonly int _riskyBytes =
        options.Definition.Kafka is { } kafka ? (kafka.MaxEventBytes ?? KafkaTarget.DefaultMaxEventBytes) - 256 : int.MaxValue;
    private byte[] _message = new byte[UsualMessageBytes];
    private Lsn _commit;
    private ChangeCursor _cursor;

    /// <summary>The part of the open transaction that an earlier run has sent; null: none.</summary>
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
            var data = await transcoder.MessageAsync(Read(message.Data), cancellation);
            var kind = PgOutput.KindOf(data.Span);
            switch (kind)
            {
                case PgOutputKind.Insert or PgOutputKind.Update or PgOutputKind.Delete or PgOutputKind.Truncate:
                    var record = new Lsn((ulong)message.WalStart);
                    if (kind != PgOutputKind.Truncate)
                    {
                        await PrepareAsync(kind, data, record, cancellation);
                    }

                    var truncated = kind != PgOutputKind.Truncate ? null
                        : await routes.TruncatedAsync(PgOutput.TruncatedRelations(data.Span), cancellation);
                    while (!TryWrite(data.Span, record, truncated))
                    {
                        await batches.FlushAsync(_cursor.Changes > 0 ? _cursor : null, cancellation);
                    }

                    break;
                case PgOutputKind.Begin:
                    var begin = BeginMessage.Parse(data.Span);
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
                    batches.Leave(new Lsn(CommitMessage.Parse(data.Span).EndLsn));
                    break;
                case PgOutputKind.Relation:
                    routes.Learn(RelationMessage.Parse(data.Span));
                    break;
                case PgOutputKind.Type:
                    routes.Learn(TypeMessage.Parse(data.Span));
                    break;
                case PgOutputKind.Origin or PgOutputKind.StreamAbort:
                    break;
                default:
                    throw new InvalidDataException($"pgoutput has sent a message of kind {kind}, which was not asked for.");
            }
        }

        throw new StreamException(StreamReasons.DatabaseUnavailable, "The decoder has ended the replication.");
    }

    /// <summary>Npgsql has nearly every message in its buffer, where an asynchronous read costs more than the message.</summary>
    private ReadOnlyMemory<byte> Read(Stream data)
    {
        int length = (int)data.Length;
        if (length > _message.Length || (_message.Length > options.BatchBytes && length <= UsualMessageBytes))
        {
            _message = GC.AllocateUninitializedArray<byte>(Math.Max(length, UsualMessageBytes));
        }

        data.ReadExactly(_message, 0, length);

        // After an ERROR, Npgsql 10.0 would skip the rest of an undisposed message, miscount it, and wait for those bytes for ever.
        data.Dispose();
        return new(_message, 0, length);
    }

    private void Begin(in BeginMessage begin)
    {
        bool isFirst = !_commit.IsValid;
        _commit = new Lsn(begin.CommitLsn);
        _cursor = default;
        _sent = isFirst ? _start.Split : null;
        if (_sent is not null && _commit != _start.Lsn)
        {
            throw new InvalidDataException($"The decoder has sent the transaction at {_commit}, but the position is {_start.Lsn}.");
        }

        _encoder.Begin(begin);
        routes.Begin(_commit);
    }

    /// <summary>Commits what the state must know before the change of a row goes out.</summary>
    private async ValueTask PrepareAsync(PgOutputKind kind, ReadOnlyMemory<byte> change, Lsn record, CancellationToken cancellation)
    {
        uint relation = PgOutput.RelationOf(change.Span);
        if (routes.IsUndecided(relation))
        {
            await routes.RouteAsync(relation, cancellation);
        }

        if (routes.HasUnknownLabel(change.Span, record))
        {
            await routes.CheckLabelsAsync(change, record, cancellation);
        }

        if (kind != PgOutputKind.Insert && routes.LacksOldRows(relation))
        {
            await routes.MarkOldRowsAsync(relation, cancellation);
        }
    }

    /// <returns>False when the batch must be committed first.</returns>
    private bool TryWrite(ReadOnlySpan<byte> message, Lsn record, List<TableEncoder>? truncated)
    {
        var next = _cursor.After(record);
        if (_sent is { } sent)
        {
            if (!next.IsBeyond(sent))
            {
                _cursor = next;
                return true;
            }

            _cursor = sent;
            _sent = null;
            next = next with { Changes = sent.Changes + 1 };
        }

        var batch = batches.Filling;
        var (events, bytes) = (batch.Count, batch.Bytes.WrittenCount);
        if (bytes >= options.BatchBytes)
        {
            return false;
        }

        string? counted = null;
        if (truncated is not null)
        {
            foreach (var table in truncated)
            {
                _encoder.WriteTruncate(table, record.Value, _cursor.Changes, batch);
            }
        }
        else if (routes.EncoderOf(PgOutput.RelationOf(message)) is { } table)
        {
            counted = routes.AdoptedIdOf(table.Table.Id);
            transcoder.RequireDistinctKeys(table);
            try
            {
                _encoder.WriteChange(table, message, record.Value, _cursor.Changes, batch);
            }
            catch (StreamException e)
            {
                throw e.In(table.Topic);
            }
        }

        // A large change gets a batch of its own, so that the stream stops exactly there if the destination refuses it.
        if (events > 0 && batch.Bytes.WrittenCount - bytes > _riskyBytes)
        {
            batch.Rewind(events);
            return false;
        }

        if (counted is not null && PgOutput.KindOf(message) is not PgOutputKind.Update and var kind)
        {
            batches.Count(counted, kind == PgOutputKind.Insert ? 1 : -1);
        }

        _cursor = next;
        return true;
    }

    private sealed class Slot(string name) : LogicalReplicationSlot("pgoutput", new ReplicationSlotOptions(name));
}
