using System.Text;
using Redoubt.Streaming.Events.Values;
using static Redoubt.Streaming.Events.Values.ConnectSchema;

namespace Redoubt.Streaming.Events;

/// <summary>
/// The Kafka Connect schemas of a table's keys and values, each as the bytes that precede the payload. An event with an unusual value
/// gets a schema of its own: Connect's JSON converter would otherwise read that value as zero.
/// </summary>
internal sealed class EventSchemas
{
    private static readonly string Source = Member(
        Struct(
            "io.debezium.connector.postgresql.Source", optional: false, version: 1,
            [
                Plain("version", "string", false), Plain("connector", "string", false), Plain("name", "string", false),
                Plain("ts_ms", "int64", false),
                """{"type":"string","optional":true,"name":"io.debezium.data.Enum","version":1,"parameters":"""
                + """{"allowed":"true,first,first_in_data_collection,last_in_data_collection,last,false,incremental"},"default":"false","""
                + "\"field\":\"snapshot\"}",
                Plain("db", "string", false), Plain("sequence", "string", true), Plain("ts_us", "int64", true),
                Plain("ts_ns", "int64", true), Plain("schema", "string", false), Plain("table", "string", false),
                Plain("txId", "int64", true), Plain("lsn", "int64", true), Plain("xmin", "int64", true),
            ]),
        "source");

    private static readonly string Transaction = Member(
        Struct(
            "event.block", optional: true, version: 1,
            [Plain("id", "string", false), Plain("total_order", "int64", false), Plain("data_collection_order", "int64", false)]),
        "transaction");

    private readonly string _topic;
    private readonly RowLayout _key;
    private readonly RowLayout _row;
    private readonly byte[] _usualKey;
    private readonly byte[] _usualValue;

    public EventSchemas(string topic, RowLayout key, RowLayout row)
    {
        (_topic, _key, _row) = (topic, key, row);
        _usualKey = BuildKey(null);
        _usualValue = BuildValue(null, null);
    }

    public byte[] OfKey(EncodedRow key) => key.Unusual.Count == 0 ? _usualKey : BuildKey(key);

    public byte[] OfValue(EncodedRow? before, EncodedRow? after) =>
        before?.Unusual.Count > 0 || after?.Unusual.Count > 0 ? BuildValue(before, after) : _usualValue;

    private static string Plain(string field, string type, bool optional) => Member(ConnectSchema.Plain(type, optional), field);

    private static byte[] Lead(string schema) => Encoding.UTF8.GetBytes($$"""{"schema":{{schema}},"payload":""");

    /// <summary>Only key columns are required: a delete's <c>before</c> has no others.</summary>
    private static IEnumerable<string> Fields(RowLayout layout, EncodedRow? row) => layout.Columns.Select(column =>
    {
        var form = row?.Unusual.GetValueOrDefault(column.Place) ?? default;
        return Member(ConnectSchema.Of(column.Shape.Type, form, optional: !column.Shape.IsKey || form.IsMissing), column.Shape.Name);
    });

    private byte[] BuildKey(EncodedRow? key) => Lead(Struct($"{_topic}.Key", optional: false, version: null, Fields(_key, key)));

    private byte[] BuildValue(EncodedRow? before, EncodedRow? after) => Lead(Struct(
        $"{_topic}.Envelope", optional: false, version: 2,
        [
            Member(Struct($"{_topic}.Value", optional: true, version: null, Fields(_row, before)), "before"),
            Member(Struct($"{_topic}.Value", optional: true, version: null, Fields(_row, after)), "after"),
            Source, Transaction, Plain("op", "string", false),
            Plain("ts_ms", "int64", true), Plain("ts_us", "int64", true), Plain("ts_ns", "int64", true),
        ]));
}
