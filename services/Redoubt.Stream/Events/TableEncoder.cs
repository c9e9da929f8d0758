using System.Text;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>The parts of events that are the same for all rows of a table. Immutable.</summary>
internal sealed class TableEncoder
{
    private static readonly string Version = typeof(TableEncoder).Assembly.GetName().Version!.ToString(3);

    /// <param name="topic">Null: named after the table.</param>
    public TableEncoder(StreamDefinition stream, TableShape table, string? topic = null)
    {
        Table = table;
        Topic = topic ?? TopicNames.Of(stream.TopicPrefix, table.Schema, table.Name);
        ColumnShape[] columns = [.. table.Columns.Select(c => c with { Type = c.Type.WithDecimals(stream.DecimalHandling, c.IsKey) })];
        Row = new RowLayout(columns, keyOnly: false);
        Key = new RowLayout(columns, keyOnly: true);
        SkipsTruncates = stream.SkipTruncates;
        Schemas = stream.IncludeSchema ? new EventSchemas(Topic, Key, Row) : null;
        SourceStart = Fragment(
            $$""","source":{"version":"{{Version}}","connector":"postgresql","name":{{JsonText.Quote(stream.TopicPrefix)}},"ts_ms":""");
        SourceDatabase = Fragment($$""","db":{{JsonText.Quote(stream.Database)}},"sequence":""");
        SourceTable = Fragment($$""","schema":{{JsonText.Quote(table.Schema)}},"table":{{JsonText.Quote(table.Name)}},"txId":""");
    }

    public TableShape Table { get; }

    public string Topic { get; }

    public RowLayout Row { get; }

    public RowLayout Key { get; }

    public bool HasKey => Key.Columns.Length > 0;

    public bool SkipsTruncates { get; }

    /// <summary>Null when events carry no schema.</summary>
    public EventSchemas? Schemas { get; }

    /// <summary>The JSON from the comma before <c>source</c> up to where the value of its <c>ts_ms</c> begins.</summary>
    public byte[] SourceStart { get; }

    /// <summary>The JSON from the comma before <c>db</c> up to where the value of <c>sequence</c> begins.</summary>
    public byte[] SourceDatabase { get; }

    /// <summary>The JSON from the comma before <c>schema</c> up to where the value of <c>txId</c> begins.</summary>
    public byte[] SourceTable { get; }

    private static byte[] Fragment(string json) => Encoding.UTF8.GetBytes(json);
}
