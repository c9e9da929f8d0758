using System.Globalization;

namespace Redoubt.Streaming.Events.Values;

/// <summary>Kafka Connect schemas as its JSON converter writes them, with Debezium's names for the logical types.</summary>
internal static class ConnectSchema
{
    private const string Data = "io.debezium.data.";
    private const string Time = "io.debezium.time.";
    private const string DecimalName = "org.apache.kafka.connect.data.Decimal";

    /// <summary>The schema of a value that was written in <paramref name="form"/>.</summary>
    public static string Of(ColumnType type, ValueForm form, bool optional)
    {
        if (form.ExtraDimensions > 0)
        {
            return Array(Of(type, form with { ExtraDimensions = (byte)(form.ExtraDimensions - 1) }, optional: true), optional);
        }

        return (form.IsText ? ValueKind.Unknown : type.Kind) switch
        {
            ValueKind.String or ValueKind.DecimalString or ValueKind.MoneyString => Plain("string", optional),
            ValueKind.Json or ValueKind.Hstore => Named("string", optional, Data + "Json"),
            ValueKind.Xml => Named("string", optional, Data + "Xml"),
            ValueKind.Uuid => Named("string", optional, Data + "Uuid"),
            ValueKind.Ltree => Named("string", optional, Data + "Ltree"),
            ValueKind.Enum => Named("string", optional, Data + "Enum", $"\"allowed\":{JsonText.Quote(string.Join(',', type.Labels))}"),
            ValueKind.Boolean or ValueKind.Bit => Plain("boolean", optional),
            ValueKind.Int16 => Plain("int16", optional),
            ValueKind.Int32 => Plain("int32", optional),
            ValueKind.Int64 => Plain("int64", optional),
            ValueKind.Float32 => Plain("float", optional),
            ValueKind.Float64 or ValueKind.DecimalDouble or ValueKind.MoneyDouble => Plain("double", optional),
            ValueKind.Decimal => Named(
                "bytes", optional, DecimalName,
                $"{Parameter("scale", type.Scale)},{Parameter("connect.decimal.precision", type.Precision)}"),
            ValueKind.Money => Named("bytes", optional, DecimalName, Parameter("scale", type.Scale)),
            ValueKind.VariableDecimal =>
                Struct(Data + "VariableScaleDecimal", optional, 1, [Required("int32", "scale"), Required("bytes", "value")]),
            ValueKind.Date => Named("int32", optional, Time + "Date"),
            ValueKind.Time => type.IsInMillis ? Named("int32", optional, Time + "Time") : Named("int64", optional, Time + "MicroTime"),
            ValueKind.Timestamp => Named("int64", optional, Time + (type.IsInMillis ? "Timestamp" : "MicroTimestamp")),
            ValueKind.ZonedTime => Named("string", optional, Time + "ZonedTime"),
            ValueKind.ZonedTimestamp => Named("string", optional, Time + "ZonedTimestamp"),
            ValueKind.Interval => Named("int64", optional, Time + "MicroDuration"),
            ValueKind.Bytes => Plain("bytes", optional),
            ValueKind.Bits => Named("bytes", optional, Data + "Bits", Parameter("length", type.Precision)),
            ValueKind.Point => Struct(
                Data + "geometry.Point", optional, 1,
                [
                    Required("double", "x"), Required("double", "y"),
                    Member(Plain("bytes", optional: true), "wkb"), Member(Plain("int32", optional: true), "srid"),
                ]),
            ValueKind.Array => Array(Of(type.Element!, default, optional: true), optional),
            _ => Struct("dev.redoubt.data.Text", optional, 1, [Required("string", "text")]),
        };
    }

    public static string Plain(string type, bool optional) => $$"""{"type":"{{type}}",{{Optional(optional)}}}""";

    /// <summary>A schema as the field of a struct.</summary>
    public static string Member(string schema, string field) => With(schema, $"\"field\":{JsonText.Quote(field)}");

    public static string Struct(string name, bool optional, int? version, IEnumerable<string> fields)
    {
        string schema =
            $$"""{"type":"struct","fields":[{{string.Join(',', fields)}}],{{Optional(optional)}},"name":{{JsonText.Quote(name)}}}""";
        return version is null ? schema : With(schema, string.Create(CultureInfo.InvariantCulture, $"\"version\":{version}"));
    }

    private static string Array(string items, bool optional) => $$"""{"type":"array","items":{{items}},{{Optional(optional)}}}""";

    private static string Required(string type, string field) => Member(Plain(type, optional: false), field);

    private static string Named(string type, bool optional, string name, string? parameters = null)
    {
        string schema = With(Plain(type, optional), $"\"name\":\"{name}\",\"version\":1");
        return parameters is null ? schema : With(schema, $"\"parameters\":{{{parameters}}}");
    }

    private static string Parameter(string name, int value) => string.Create(CultureInfo.InvariantCulture, $"\"{name}\":\"{value}\"");

    private static string Optional(bool optional) => optional ? "\"optional\":true" : "\"optional\":false";

    private static string With(string schema, string members) => $"{schema[..^1]},{members}}}";
}
