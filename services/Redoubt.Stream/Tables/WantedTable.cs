using Redoubt.Control.Streams;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>A table that the stream's definition asks for.</summary>
/// <param name="Ancestors">The partitioned tables that it is a partition of.</param>
/// <param name="Root"><see cref="TableState.Root"/>.</param>
internal sealed record WantedTable(CatalogTable Table, string Topic, IReadOnlyList<SqlTableName> Ancestors, uint? Root = null)
{
    public IReadOnlyList<uint> AncestorOids { get; init; } = [];

    /// <summary>What must stay the same for its changes to go on into its topic.</summary>
    public (uint, SqlTableName, uint, uint?) Identity => (Table.Oid, Table.Name, Table.Membership, Root);

    /// <summary>The topics that begin anew with a snapshot of these tables. A new partition only adds to its root's.</summary>
    public static string[] TopicsOwnedBy(IEnumerable<WantedTable> tables) =>
        [.. tables.Where(table => table.Root is null).Select(table => table.Topic).Order(StringComparer.Ordinal)];

    /// <summary>Its entry, if the topic has its snapshot and gets its changes; otherwise null.</summary>
    public TableState? EntryIn(StreamState state) =>
        LiveIn(state) is { IsAdopted: false } entry && entry.Membership == Table.Membership ? entry : null;

    /// <summary>Its entry, if the topic gets its changes; otherwise null.</summary>
    public TableState? LiveIn(StreamState state) =>
        state.Tables.GetValueOrDefault(TableState.IdOf(Topic, Root, Table.Oid)) is { IsRetired: false } entry
        && (entry.Oid, entry.Table, entry.Root) == (Table.Oid, Table.Name, Root) ? entry : null;
}
