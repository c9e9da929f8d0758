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
/// <param name="decoder">A session on the decoder, whose catalog is no older than any change.</param>
internal sealed class TableRoutes(
    StreamDefinition stream, Destination destination, LayoutWatch layouts, TableAdoption adoption, NpgsqlConnection decoder)
{
    private readonly TableCatalog _catalog = new();

    /// <summary>The last Relation message of each table.</summary>
    private readonly Dictionary<uint, RelationMessage> _relations = [];

    /// <summary>Derived from those messages and <see cref="_live"/>. Null: the changes go nowhere. Missing: not decided yet.</summary>
    private readonly Dictionary<uint, Route?> _routes = [];
    private ImmutableDictionary<string, TableState>? _tables;
    private IReadOnlyList<string>? _scope;
    private Dictionary<uint, TableState> _live = [];
    private Lsn _commit;

    public void Begin(Lsn commit)
    {
        _commit = commit;
        Refresh();
    }

    public void Learn(TypeMessage type) => _catalog.Learn(type);

    public void Learn(RelationMessage relation)
    {
        _relations[relation.Id] = relation;
        _routes.Remove(relation.Id);
    }

    /// <summary>Whether a change needs <see cref="RouteAsync"/>.</summary>
    public bool IsUndecided(uint relation) => !_routes.ContainsKey(relation) && !IsInSnapshot(relation);

    public async Task RouteAsync(uint oid, CancellationToken cancellation)
    {
        var relation = _relations[oid];
        var table = await adoption.EntryAsync(
            relation, _live.GetValueOrDefault(oid), _commit, () => _catalog.DescribeAsync(decoder, relation, cancellation), cancellation);
        Refresh();
        if (table is null)
        {
            _routes[oid] = null;
            return;
        }

        string[]? key = table.Layout?.Columns.Where(column => column.IsKey).Select(column => column.Name).ToArray();
        var shape = await _catalog.DescribeAsync(decoder, relation, cancellation, key);
        await CompareAsync(relation, shape, table, cancellation);
        var encoder = TopicEncoders.Of(stream, destination.State, table, shape);
        _routes[oid] = new Route(table, encoder, LabelCheck.Of(shape, Latest(table)), !relation.HasIdentity);
    }

    /// <returns>Null for a table that is not the stream's, or whose snapshot has the transaction.</returns>
    public TableEncoder? EncoderOf(uint relation) => _routes.GetValueOrDefault(relation)?.Encoder;

    /// <returns>The <see cref="TableState.Id"/> of a table whose rows are counted; null for any other.</returns>
    public string? AdoptedIdOf(uint relation) => _routes[relation] is { Table.IsAdopted: true } route ? route.Id : null;

    /// <summary>Whether an update or a delete needs <see cref="MarkOldRowsAsync"/>.</summary>
    public bool LacksOldRows(uint relation) => _routes.GetValueOrDefault(relation) is { LacksOldRows: true };

    public async Task MarkOldRowsAsync(uint relation, CancellationToken cancellation)
    {
        var route = _routes[relation]!;
        _routes[relation] = route with { LacksOldRows = false };
        await destination.CommitAsync(
            null, state => state.Change([route.Table], table => table with { IsLeaving = true, LacksOldRows = true }), cancellation);
    }

    /// <summary>Whether a change of a row needs <see cref="CheckLabelsAsync"/>.</summary>
    public bool HasUnknownLabel(ReadOnlySpan<byte> change, Lsn record) =>
        _routes.GetValueOrDefault(PgOutput.RelationOf(change))?.Labels?.HasUnknown(change, record) == true;

    public async Task CheckLabelsAsync(ReadOnlyMemory<byte> change, Lsn record, CancellationToken cancellation)
    {
        uint oid = PgOutput.RelationOf(change.Span);
        await layouts.FollowAsync(decoder, cancellation);

        // Routing again also puts the new label into the events' schema.
        await RouteAsync(oid, cancellation);
        if (HasUnknownLabel(change.Span, record) && _routes[oid] is { } route)
        {
            _routes[oid] = route with { Labels = null };
            await layouts.MarkAsync(route.Table, "a change has a label that may have been renamed since", cancellation);
        }
    }

    /// <returns>An encoder for each topic that a TRUNCATE empties. One that loses only some partitions' rows needs a snapshot.</returns>
    public async Task<List<TableEncoder>> TruncatedAsync(uint[] relations, CancellationToken cancellation)
    {
        List<Route> routes = [];
        foreach (uint oid in relations)
        {
            if (IsUndecided(oid))
            {
                await RouteAsync(oid, cancellation);
            }

            if (_routes.GetValueOrDefault(oid) is { } route)
            {
                routes.Add(route);
            }
        }

        var emptied = new List<TableEncoder>();
        foreach (var topic in routes.GroupBy(route => route.Table.Topic))
        {
            var first = topic.First().Table;
            if (first.Root is null || topic.Count() == _live.Values.Count(table => table.Root == first.Root))
            {
                emptied.Add(topic.First().Encoder);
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

    private bool IsInSnapshot(uint relation) => _live.TryGetValue(relation, out var table) && !table.IsAdopted && _commit < table.Since;

    /// <summary>Forgets the decisions that the state no longer supports.</summary>
    private void Refresh()
    {
        var state = destination.State;
        if (state.Tables == _tables && state.Position!.Scope == _scope)
        {
            return;
        }

        _tables = state.Tables;
        _scope = state.Position!.Scope;
        _live = state.Live.ToDictionary(table => table.Oid);
        foreach (var (oid, route) in _routes)
        {
            if (route is null || _live.GetValueOrDefault(oid) is not { } table || (table.Id, table.Since) != (route.Id, route.Table.Since))
            {
                _routes.Remove(oid);
            }
        }
    }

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
        else if (isFull && (Latest(table) is { KeyMayHaveLapsed: true } or { Layout.IsIdentityIndex: true }
            || (table.IsAdopted && relation.PrimaryKey != table.Layout?.PrimaryKey)))
        {
            await layouts.MarkAsync(table, "some of its changes may have had no key", cancellation);
        }
    }

    /// <summary>With <c>LacksOldRows</c>, the table has no replica identity and is not marked for that yet.</summary>
    private sealed record Route(TableState Table, TableEncoder Encoder, LabelCheck? Labels, bool LacksOldRows)
    {
        public string Id { get; } = Table.Id;
    }
}
