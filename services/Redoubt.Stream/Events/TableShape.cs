using System.Globalization;
using Redoubt.Control.Streams;
using Redoubt.Postgres;

namespace Redoubt.Streaming.Events;

/// <summary>The name and the columns of a table, as its events show them.</summary>
/// <param name="Columns">The published columns, in the table's order.</param>
internal sealed record TableShape(uint Id, string Schema, string Name, IReadOnlyList<ColumnShape> Columns)
{
    /// <summary>The key's columns with their representations. While they stay, a row's key keeps its bytes.</summary>
    public IEnumerable<string> KeyForms(bool withSchema) =>
        Columns.Where(column => column.IsKey).Select(column => $"{column.Name} {column.Type.Form(withSchema)}");

    /// <summary>The statement that returns the rows of some blocks for <see cref="EventEncoder.WriteRows"/>.</summary>
    /// <param name="endBlock">The block after the last; null: up to the table's end.</param>
    public string CopyCommand(long firstBlock, long? endBlock)
    {
        string columns = string.Concat(Columns.Select(column => $", {Quote.Name(column.Name)}"));
        string range = Bound(">=", firstBlock) + (endBlock is { } end ? $" AND {Bound("<", end)}" : "");
        return $"COPY (SELECT ctid{columns} FROM ONLY {new SqlTableName(Schema, Name).Quoted} WHERE {range}) "
            + $"TO STDOUT (ENCODING '{Transcoder.Raw}')";
    }

    private static string Bound(string comparison, long block) =>
        string.Create(CultureInfo.InvariantCulture, $"ctid {comparison} '({block},0)'");
}
