using System.Collections.Immutable;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Decides into which topic a relation's changes go, if any. It also finds the migrations that only the changes show, because they
/// were undone before <see cref="LayoutWatch"/> looked. A finding is committed before the change that shows it.
/// </summary>
/// <param name="stream">The definition.</param>
/// <param name="destination">Tells the tables.</param>
/// <param name="layouts">Marks tables for a new snapshot.</param>
/// <param name="decoder">A session on the decoder, whose catalog is no older than any change.</param>
internal sealed class TableRoutes(StreamDefinition stream, Destination destination, LayoutWatch layouts, NpgsqlConnection decoder)
{
    private readonly TableCatalog _catalog = new();

    /// <summary>By the last Relation message.</summary>
    private readonly Dictionary<uint, (RelationMessage Relation, TableEncoder Encoder, LabelCheck? Labels)> _routes = [];

    /// <summary>Those that have got their <see cref="TableState.Until"/>, from the change on that showed it.</summary>
    private readonly HashSet<uint> _muted = [];

    /// <summary>Partitions that have left their root since, and whose next change may be from before or after that.</summary>
    private readonly HashSet<uint> _departed = [];
    private ImmutableDictionary<string, TableState>? _tables;
    private Dictionary<uint, TableState> _live = [];
    private Lsn _commit;

    public void Begin(Lsn commit)
    {
        _commit = commit;
        if (destination.State is var state && state.Tables != _tables)
        {
            (_tables, _live) = (state.Tables, state.Live.ToDictionary(table => table.Oid));
        }
    }

    public void Learn(TypeMessage type) => _catalog.Learn(type);

    public async Task DescribeAsync(RelationMessage relation, CancellationToken cancellation)
    {
        if (!_live.TryGetValue(relation.Id, out var table))
        {
            return;
        }

        string[]? key = table.Layout?.Columns.Where(column => column.IsKey).Select(column => column.Name).ToArray();
        var shape = await _catalog.DescribeAsync(decoder, relation, cancellation, key);

        // The WAL does not tell when a partition was detached, so the catalog decides. A detach causes a new Relation message.
        bool? isAttached = table.Root is { } root ? await Catalog.IsAttachedAsync(decoder, table.Oid, root, cancellation) : true;
        _ = isAttached != true && stream.SkipTruncates ? _departed.Add(relation.Id) : _departed.Remove(relation.Id);
        if (Counts(table)
            && (new SqlTableName(relation.Schema, relation.Name) != table.Table || (isAttached == false && !stream.SkipTruncates)))
        {
            _muted.Add(relation.Id);
            await destination.CommitAsync(
                null, state => state.Change([table], entry => entry with { IsLeaving = true, Until = _commit }), cancellation);
        }
        else if (Counts(table))
        {
            await CompareAsync(relation, shape, table, cancellation);
        }

        _routes[relation.Id] = (relation, TopicEncoders.Of(stream, destination.State, table, shape), LabelCheck.Of(shape, Latest(table)));
    }

    /// <returns>Null for a table that is not the stream's, or whose snapshot has the transaction.</returns>
    public TableEncoder? EncoderOf(uint relation) =>
        _live.TryGetValue(relation, out var table) && Counts(table) ? _routes[relation].Encoder : null;

    /// <summary>Whether a change of a row needs <see cref="MarkRootAsync"/>.</summary>
    public bool IsOfDeparted(ReadOnlySpan<byte> change) =>
        _departed.Count > 0 && PgOutput.RelationOf(change) is var relation && _departed.Contains(relation)
        && EncoderOf(relation) is not null;

    /// <summary>
    /// Consumers that get no truncate event keep a former partition's rows, and so get its last changes too. One from after the detach
    /// can have the key of a row that the root has elsewhere, which a snapshot brings back.
    /// </summary>
    public Task MarkRootAsync(ReadOnlySpan<byte> change, CancellationToken cancellation)
    {
        var partition = _live[PgOutput.RelationOf(change)];
        _departed.Remove(partition.Oid);
        return layouts.MarkAsync(_tables![partition.Topic], "a partition may have changed after it had left", cancellation);
    }

    /// <summary>Whether a change of a row needs <see cref="CheckLabelsAsync"/>.</summary>
    public bool HasUnknownLabel(ReadOnlySpan<byte> change, Lsn record) =>
        PgOutput.RelationOf(change) is var relation && _routes.GetValueOrDefault(relation).Labels is { } labels
        && EncoderOf(relation) is not null && labels.HasUnknown(change, record);

    public async Task CheckLabelsAsync(ReadOnlyMemory<byte> change, Lsn record, CancellationToken cancellation)
    {
        var table = _live[PgOutput.RelationOf(change.Span)];
        await layouts.FollowAsync(decoder, cancellation);

        // That also puts the new label into the events' schema.
        await DescribeAsync(_routes[table.Oid].Relation, cancellation);
        if (HasUnknownLabel(change.Span, record))
        {
            _routes[table.Oid] = _routes[table.Oid] with { Labels = null };
            await layouts.MarkAsync(table, "a change has a label that may have been renamed since", cancellation);
        }
    }

    /// <returns>An encoder for each topic that a TRUNCATE empties. One that loses only some partitions' rows needs a snapshot.</returns>
    public async Task<List<TableEncoder>> TruncatedAsync(uint[] relations, CancellationToken cancellation)
    {
        var emptied = new List<TableEncoder>();
        foreach (var topic in relations.Where(oid => EncoderOf(oid) is not null).Select(oid => _live[oid]).GroupBy(table => table.Topic))
        {
            var first = topic.First();
            if (first.Root is null || topic.Count() == _live.Values.Count(table => table.Root == first.Root))
            {
                emptied.Add(_routes[first.Oid].Encoder);
            }
            else if (!stream.SkipTruncates)
            {
                await layouts.MarkAsync(first, "it was truncated without the other partitions of its topic", cancellation);
            }
        }

        return emptied;
    }

    private static bool Fits(RelationMessage relation, TableLayout layout) =>
        relation.Columns.Select(column => (column.Name, LayoutColumn.TypeOf(column.Type, column.Modifier)))
            .SequenceEqual(layout.Columns.Take(relation.Columns.Count).Select(column => (column.Name, column.Type)));

    private bool Counts(TableState table) => _commit >= table.Since && !(_commit > table.Until) && !_muted.Contains(table.Oid);

    private TableState? Latest(TableState table) => destination.State.Tables.GetValueOrDefault(table.Id);

    private async Task CompareAsync(RelationMessage relation, TableShape shape, TableState table, CancellationToken cancellation)
    {
        bool isFull = relation.ReplicaIdentity == 'f';
        if (Latest(table) is { IsLeaving: false, Layout: { } known } && (!Fits(relation, known) || (isFull && !known.IsIdentityFull)))
        {
            await layouts.FollowAsync(decoder, cancellation);
        }

        if (Latest(table)?.Layout is { } layout && !Fits(relation, layout))
        {
            await layouts.MarkAsync(table, "some of its changes have other columns", cancellation);
        }
        else if (!shape.KeyForms(stream.IncludeSchema).SequenceEqual(table.Key))
        {
            await layouts.MarkAsync(table, "some of its changes have another key", cancellation);
        }
        else if (isFull && Latest(table) is { KeyMayHaveLapsed: true } or { Layout.IsIdentityIndex: true })
        {
            await layouts.MarkAsync(table, "some of its changes may have had no key", cancellation);
        }
    }
}
