using System.Collections.Concurrent;
using System.Globalization;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Snapshots;

/// <summary>
/// Sends the rows that tables have at a pin. The plan (the pin's LSN and each table's ranges of blocks) is committed first, and each
/// batch with the progress of its ranges, so a later run goes on with the same rows.
/// </summary>
internal sealed class SnapshotRun(StreamOptions options, ReaderClient reader, Destination destination, StreamStatus status, ILogger logger)
{
    /// <summary>A lock at a pin belongs to a prepared transaction, which never ends there. So a wait for a lock must time out.</summary>
    private static readonly (string, string)[] Settings = [("enable_tidscan", "on"), ("lock_timeout", "10s")];

    private readonly StreamDefinition _stream = options.Definition;

    private List<TableState> Unfinished => [.. destination.State.Live.Where(table => table.Ranges.Count > 0)];

    /// <summary>Takes the snapshot of <paramref name="admission"/>, or goes on with an unfinished one, and leaves no pin.</summary>
    public async Task RunAsync(Admission? admission, CancellationToken cancellation)
    {
        // If the destination refuses a topic, give up the snapshot. A rename of the table could cure that, but the catalog at a pin never
        // changes, so only the decoder would see the rename.
        var topics = Unfinished.Select(table => table.Topic).Union(WantedTable.TopicsOwnedBy(admission?.Tables ?? []));
        if (await destination.ObstacleAsync(topics, cancellation) is not null)
        {
            await destination.CommitAsync(null, state => state.Retire(Unfinished, _stream), cancellation);
            admission = null;
        }

        // Use the pin of an unfinished snapshot, or the one at which decoding has ended, or else make a new one.
        var pin = Unfinished.FirstOrDefault()?.Since ?? admission?.Pin;
        if (pin is null && admission is { Tables.Count: > 0 })
        {
            await destination.RequireUnfencedAsync(cancellation);
            pin = await reader.PinAsync(
                admission.From > destination.Position.Lsn ? admission.From : destination.Position.Lsn, cancellation);
        }

        if (pin is { } at)
        {
            try
            {
                await ReadAsync(at, admission, cancellation);
            }
            catch (Exception e) when (e is StreamException { Reason: StreamReasons.SlotLost }
                or PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable })
            {
                await destination.CommitAsync(null, state => state.Retire(Unfinished, _stream), cancellation);
                logger.SnapshotAbandoned(at, e is PostgresException ? "a prepared transaction has locked a table" : "its pin is gone");
            }
        }

        await reader.UnpinAsync(cancellation);
    }

    private async Task ReadAsync(Lsn pin, Admission? admission, CancellationToken cancellation)
    {
        using var server = await reader.SnapshotAsync(pin, cancellation);
        destination.Position.RequireVolume(server.Volume);
        await using (var connection = await server.OpenAsync(cancellation, Settings))
        {
            await Catalog.RequireDatabaseAsync(connection, _stream, cancellation);
            var catalog = await Catalog.TablesAsync(connection, _stream, cancellation);
            var selection = new TableSelection(_stream, catalog, destination.State);
            if (admission is not null)
            {
                await PlanAsync(connection, pin, admission, selection, cancellation);
            }
            else if (selection.RemovedIn(destination.State) is { Count: > 0 } removed)
            {
                await destination.CommitAsync(null, state => state.Retire(removed, _stream), cancellation);
            }

            status.Selected(selection);
        }

        var tables = Unfinished;
        if (tables.Count == 0)
        {
            return;
        }

        status.Enter(StreamStates.Snapshotting, $"The stream sends the rows of {Plural.Of(tables.Count, "table")} as of {pin}.");
        var ranges = new ConcurrentQueue<(TableState, BlockRange)>(
            tables.OrderByDescending(table => table.Blocks).SelectMany(table => table.Ranges.Select(range => (table, range))));
        var workers = Enumerable.Repeat(WorkAsync, Math.Min(options.SnapshotWorkers, ranges.Count));
        await TaskGroup.RunAsync(workers, untilFirst: false, cancellation);

        Task WorkAsync(CancellationToken token) =>
            new SnapshotWorker(options, destination, pin).RunAsync(server.Address(Settings), ranges, token);
    }

    /// <summary>
    /// Commits the plan: an entry with block ranges for each admitted table, and a truncate event for each topic that begins anew. An
    /// adopted table whose changes contain all its rows gets no ranges.
    /// </summary>
    private async Task PlanAsync(
        NpgsqlConnection connection, Lsn pin, Admission admission, TableSelection selection, CancellationToken cancellation)
    {
        var planned = new List<TableState>();
        var truncates = new EventBatch();
        var shapes = new TableCatalog();
        var encoder = new EventEncoder();
        encoder.BeginSnapshot(pin.Value, SnapshotWorker.NowMicros());
        var layouts = await Layouts.ReadAsync(connection, _stream, cancellation);
        var requests = new SnapshotRequests(_stream);

        var state = destination.State;
        var complete = await AdoptedRows.CompleteAsync(connection, _stream, state, admission, layouts, cancellation);

        // Keep the tables that are unchanged since their admission; the decoder finds the others again. Partitions are planned only if
        // their root is planned too, or is settled, which means that it has its snapshot.
        var present = selection.Wanted.Select(wanted => (wanted.Identity, wanted.Topic)).ToHashSet();
        var settled = selection.Wanted.Where(wanted => wanted.Root is null && wanted.EntryIn(state) is not null)
            .Select(wanted => wanted.Topic).ToHashSet(StringComparer.Ordinal);
        var topics = admission.Tables.Where(wanted => present.Contains((wanted.Identity, wanted.Topic))).GroupBy(wanted => wanted.Topic)
            .Where(topic => topic.Any(wanted => wanted.Root is null) || settled.Contains(topic.Key)).ToList();

        // A topic is mixed if a table has sent changes and still needs its rows. Those rows need a truncate event before them, and so a
        // snapshot of the whole topic. If only partitions were admitted, the topic is postponed and marked for that snapshot.
        var mixed = topics.Where(topic => topic.Any(wanted => wanted.LiveIn(state) is { } entry && !complete.Contains(entry.Id)))
            .Select(topic => topic.Key).ToHashSet(StringComparer.Ordinal);
        var postponed = topics.Where(topic => mixed.Contains(topic.Key) && topic.All(wanted => wanted.Root is not null)).ToList();

        // A renewed topic begins anew, with a snapshot of all its tables.
        var renewed = topics.Except(postponed).SelectMany(topic => topic)
            .Where(wanted => wanted.Root is null && (mixed.Contains(wanted.Topic) || !complete.Contains(wanted.Topic)))
            .Select(wanted => wanted.Topic).ToHashSet(StringComparer.Ordinal);
        foreach (var (part, wanted) in topics.Except(postponed).SelectMany(topic => topic.Index()))
        {
            var (table, topic, ancestors, root) = wanted;
            bool hasAllRows = !renewed.Contains(topic) && complete.Contains(TableState.IdOf(topic, root, table.Oid));
            string size = $"SELECT pg_relation_size({table.Oid}::oid) / current_setting('block_size')::int";
            long blocks = hasAllRows ? 0
                : long.Parse((await connection.ValueAsync(size, cancellation))!, CultureInfo.InvariantCulture);
            var shape = (await shapes.DescribeAsync(connection, table.Oid, cancellation))!;
            planned.Add(new TableState
            {
                Topic = topic,
                Oid = table.Oid,
                Table = table.Name,
                Ancestors = ancestors,
                AncestorOids = ancestors.Count == 0 ? null : wanted.AncestorOids,
                Membership = table.Membership,
                Key = [.. shape.KeyForms(_stream.IncludeSchema)],
                Since = pin,
                Blocks = blocks,
                Ranges = BlockRange.Cover(blocks),
                Layout = layouts[table.Oid],
                Requests = requests.For(table.Name, ancestors),
                Root = root,
                Part = part,
            });
            if (root is null && renewed.Contains(topic) && state.Tables.ContainsKey(topic))
            {
                encoder.WriteSnapshotTruncate(new TableEncoder(_stream, shape, topic), truncates);
            }
        }

        var position = destination.Position with { Scope = _stream.Tables };
        if (position.Fingerprint is null || position.Fingerprint.End < pin)
        {
            position = position with { Fingerprint = await reader.FingerprintAsync(pin, cancellation) };

            // The disks may have been restored since the last decoder ended, and the new fingerprint would hide that.
            await reader.RequireHistoryAsync(destination.Position, cancellation);
        }

        var unproved = planned.FindAll(table => !admission.Proves(table));

        // If the stream has no other table, no change before the pin matters, and the position jumps to the pin.
        await destination.CommitAsync(
            truncates,
            _ => state.With(planned.Where(table => !renewed.Contains(table.Topic) && complete.Contains(table.Id)))
                .Plan(planned.FindAll(table => renewed.Contains(table.Topic) || !complete.Contains(table.Id)), _stream)
                .Leave(unproved.Concat(postponed.Select(topic => state.Tables[topic.Key]))) with
            {
                Position = state.Live.Any() || position.Lsn >= pin ? position : position with { Lsn = pin, Split = null },
            },
            cancellation);
        foreach (var table in planned)
        {
            logger.TablePlanned(UserText.Quote(table.Table.ToString()), table.Topic, pin, table.Blocks);
            if (state.Tables.GetValueOrDefault(table.Id) is ({ HasGap: true } or { Hold: not null }) and var old && old.Oid == table.Oid)
            {
                logger.GapReplaced(UserText.Quote(table.Table.ToString()), pin);
            }
        }

        unproved.ForEach(table => logger.TableStale(UserText.Quote(table.Table.ToString()), "a type was altered just before its snapshot"));
    }
}
