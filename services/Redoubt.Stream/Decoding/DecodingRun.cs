using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Setup;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Streams the changes of one decoder. <see cref="ChangeReader"/> fills batches, <see cref="BatchExchange"/> commits them, and
/// <see cref="TableWatch"/> follows the catalog, until one of them fails or new tables are ready for their snapshot.
/// </summary>
internal sealed class DecodingRun(
    StreamOptions options,
    ReaderClient reader,
    PrimarySetup setup,
    SlotKeeper slot,
    Destination destination,
    StreamStatus status,
    ILogger logger)
{
    private readonly StreamDefinition _stream = options.Definition;

    /// <summary>Returns between two transactions, when all earlier ones are committed.</summary>
    public async Task<Admission> RunAsync(CancellationToken cancellation)
    {
        // The catalog must not be older than any table's snapshot, or the table would seem to be dropped.
        var end = (await reader.InspectAsync(cancellation)).End;
        end = destination.State.Live.Select(table => table.Since).Append(end).Max();
        using var server = await reader.DecodeAsync(cancellation);
        destination.Position.RequireVolume(server.Volume);

        // The history is checked again, because the decoder may have waited for storage for any length of time.
        await reader.RequireHistoryAsync(destination.Position, cancellation);
        slot.Found();
        await using var catalog = await server.OpenAsync(cancellation);
        await TableFilter.RequireAsync(catalog, cancellation);
        await RequireSlotAsync(catalog, cancellation);
        while (await catalog.LsnAsync("pg_last_wal_replay_lsn()", cancellation) < end)
        {
            await Task.Delay(options.PollInterval / 50, cancellation);
        }

        await using var types = await server.OpenAsync(cancellation);
        await using var replication = new LogicalReplicationConnection(
            server.ReplicationAddress(TableFilter.SettingsFor(_stream, destination.State)))
        {
            // PostgreSQL does not answer while it decodes a large transaction that publishes nothing.
            WalReceiverTimeout = Timeout.InfiniteTimeSpan,
            WalReceiverStatusInterval = options.PollInterval,
        };
        await replication.Open(cancellation);
        using var batches = new BatchExchange(
            options,
            reader,
            destination,
            status,
            end,
            () => new Lsn((ulong)replication.LastReceivedLsn),
            committed => replication.SetReplicationStatus(new NpgsqlLogSequenceNumber(committed.Value)));
        using var layouts = new LayoutWatch(_stream, destination, logger);
        await using var watch = new TableWatch(options, reader, setup, destination, layouts, status, logger);
        status.Enter(StreamStates.Streaming, "The stream publishes changes.");
        await watch.LookAsync(catalog, cancellation);
        var routes = new TableRoutes(_stream, destination, layouts, new TableAdoption(_stream, destination, types, logger), types);
        var changes = new ChangeReader(options, destination, batches, routes, new Transcoder(types));
        Lsn? pin = null;
        await TaskGroup.RunAsync(
            [batches.RunAsync, token => changes.RunAsync(replication, token), WatchAsync], untilFirst: true, cancellation);
        return watch.Admission! with { Pin = pin };

        async Task WatchAsync(CancellationToken token)
        {
            while (watch.Admission is null)
            {
                await watch.PauseAsync(token);
                if (slot.IsMissing)
                {
                    throw Failures.SlotLost(_stream, "it was dropped, or its WAL was removed");
                }

                await watch.LookAsync(catalog, token);
            }

            pin = await FinishAsync(batches, watch.Admission, token);
            await Task.Delay(Timeout.Infinite, token);
        }
    }

    /// <summary>Ends the run at a new pin, which it returns. A topic gets all changes up to its snapshot, and none beyond.</summary>
    private async Task<Lsn> FinishAsync(BatchExchange batches, Admission admission, CancellationToken cancellation)
    {
        await destination.RequireUnfencedAsync(cancellation);
        var held = batches.Hold();
        var pin = await reader.PinAsync(admission.From > held ? admission.From : held, cancellation);
        batches.FinishAt(pin);
        return pin;
    }

    /// <summary>Checks the slot. START_REPLICATION would silently begin at its confirmed LSN, if that is after the position.</summary>
    private async Task RequireSlotAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        await Catalog.RequireDatabaseAsync(connection, _stream, cancellation);
        var confirmed = await connection.LsnAsync(
            $"SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = '{_stream.Slot}'", cancellation);
        if (!confirmed.IsValid)
        {
            throw Failures.SlotLost(_stream, "it does not exist");
        }

        if (confirmed > destination.Position.Lsn)
        {
            await destination.RequireUnfencedAsync(cancellation);
            throw new StreamException(
                StreamReasons.PositionLost,
                $"The slot is at {confirmed}, beyond the destination's position {destination.Position.Lsn}, so the destination has lost "
                + $"events or somebody has moved the slot; {Failures.BeginAgain}.");
        }
    }
}
