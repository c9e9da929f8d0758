using System.Text;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>The members of the JSON object of a row or a key.</summary>
/// <param name="keyOnly">
/// Whether it is the key. Its columns keep the table's order, which the WAL tells, while an index's order is gone with the index.
/// </param>
internal sealed class RowLayout(IReadOnlyList<ColumnShape> columns, bool keyOnly)
{
    /// <summary>Each column with its index in the table, and the bytes before its value: a comma, its name and a colon.</summary>
    public (ColumnShape Shape, int Place, byte[] Lead)[] Columns { get; } =
    [
        .. columns.Index()
            .Where(column => column.Item.IsKey || !keyOnly)
            .OrderBy(column => column.Item.Rank)
            .Select((c, i) => (c.Item, c.Index, Encoding.UTF8.GetBytes($"{(i == 0 ? "" : ",")}{JsonText.Quote(c.Item.Name)}:"))),
    ];
}
