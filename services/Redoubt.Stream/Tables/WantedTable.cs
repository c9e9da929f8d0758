using Redoubt.Control.Streams;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>A table that the stream's definition asks for.</summary>
/// <param name="Table">As the catalog has it.</param>
/// <param name="Topic">Where its events go.</param>
/// <param name="Ancestors">The partitioned tables that it is a partition of.</param>
internal sealed record WantedTable(CatalogTable Table, string Topic, IReadOnlyList<SqlTableName> Ancestors)
{
    /// <summary>Whether the topic has had all of this table's rows and changes, and gets the next.</summary>
    public bool Continues(TableState? state) =>
        state is { IsRetired: false, IsLeaving: false }
        && (state.Topic, state.Oid, state.Table, state.Membership) == (Topic, Table.Oid, Table.Name, Table.Membership);
}
