using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Events.Values;

/// <summary>How the values of a column are written.</summary>
internal sealed record ColumnType(ValueKind Kind)
{
    /// <summary><c>VARHDRSZ</c>, which the modifier of a numeric includes.</summary>
    private const int ModifierBias = 4;

    private const int MicrosecondDigits = 6;

    /// <summary>The digits of a decimal, the fractional digits of a time, or the length of a bit string.</summary>
    public int Precision { get; init; }

    /// <summary>The scale of a decimal; it may be negative.</summary>
    public int Scale { get; init; }

    /// <summary>Different values must stay different, where Debezium's representation would merge them.</summary>
    public bool IsKey { get; init; }

    /// <summary>The type of an array's elements.</summary>
    public ColumnType? Element { get; init; }

    /// <summary>Between the elements of an array.</summary>
    public byte Delimiter { get; init; } = (byte)',';

    /// <summary>The labels of an enum.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Whether a time or a timestamp counts milliseconds, not microseconds.</summary>
    public bool IsInMillis => Precision <= 3;

    /// <summary>Whether the same type with another modifier would write a value in another unit or shape.</summary>
    public bool DependsOnModifier => Element?.DependsOnModifier ?? Kind is ValueKind.Decimal or ValueKind.VariableDecimal
        or ValueKind.Time or ValueKind.Timestamp or ValueKind.Bit or ValueKind.Bits;

    /// <summary>Differs between types that write one value differently. It is stored in a stream's state.</summary>
    public string Form(bool withSchema) => Kind switch
    {
        ValueKind.Array => $"{Element!.Form(withSchema)}[]",
        ValueKind.Int16 or ValueKind.Int32 or ValueKind.Int64 when !withSchema => "Integer",
        ValueKind.Enum or ValueKind.Uuid when !withSchema => nameof(ValueKind.String),
        ValueKind.Enum => $"{Kind}({string.Join(',', Labels)})",
        ValueKind.Decimal => FormattableString.Invariant($"{Kind}({(withSchema ? Precision : 0)},{Scale})"),
        ValueKind.Time or ValueKind.Timestamp => $"{Kind}({(IsInMillis ? "ms" : "us")})",
        ValueKind.ZonedTimestamp or ValueKind.Bits => FormattableString.Invariant($"{Kind}({Precision})"),
        _ => Kind.ToString(),
    };

    /// <summary>This type under one of <see cref="DecimalHandlings"/>. No key is a double: rounding would merge two rows.</summary>
    public ColumnType WithDecimals(string? handling, bool isKey)
    {
        bool isRounded = handling == DecimalHandlings.AsDouble && !isKey;
        return Kind switch
        {
            _ when handling is null or DecimalHandlings.Precise => this,
            ValueKind.Array => this with { Element = Element!.WithDecimals(handling, isKey) },
            ValueKind.Decimal or ValueKind.VariableDecimal => new(isRounded ? ValueKind.DecimalDouble : ValueKind.DecimalString),
            ValueKind.Money => new(isRounded ? ValueKind.MoneyDouble : ValueKind.MoneyString),
            _ => this,
        };
    }

    /// <summary>A type that is no domain, array or enum.</summary>
    /// <param name="output">The C name of its output function.</param>
    /// <param name="modifier">Its typmod, or -1.</param>
    public static ColumnType Of(string output, int modifier, bool isKey) => output switch
    {
        "boolout" => new(ValueKind.Boolean),
        "int2out" => new(ValueKind.Int16),
        "int4out" => new(ValueKind.Int32),
        "int8out" or "oidout" => new(ValueKind.Int64),
        "float4out" => new(ValueKind.Float32),
        "float8out" => new(ValueKind.Float64),
        "numeric_out" when modifier < ModifierBias => new(ValueKind.VariableDecimal),

        // numeric.c keeps the scale as a signed number in the lowest 11 bits.
        "numeric_out" => new(ValueKind.Decimal)
        {
            Precision = (modifier - ModifierBias) >> 16,
            Scale = (modifier - ModifierBias) << 21 >> 21,
        },
        "cash_out" => new(ValueKind.Money) { Scale = 2 },
        "date_out" => new(ValueKind.Date),
        "time_out" => new(ValueKind.Time) { Precision = modifier < 0 ? MicrosecondDigits : modifier },
        "timestamp_out" => new(ValueKind.Timestamp) { Precision = modifier < 0 ? MicrosecondDigits : modifier },
        "timetz_out" => new(ValueKind.ZonedTime) { IsKey = isKey },
        "timestamptz_out" => new(ValueKind.ZonedTimestamp) { Precision = modifier < 0 ? MicrosecondDigits : modifier },
        "interval_out" => new(ValueKind.Interval) { IsKey = isKey },
        "byteaout" => new(ValueKind.Bytes),
        "bit_out" => new(modifier == 1 ? ValueKind.Bit : ValueKind.Bits) { Precision = modifier },
        "json_out" or "jsonb_out" => new(ValueKind.Json),
        "xml_out" => new(ValueKind.Xml),
        "uuid_out" => new(ValueKind.Uuid),
        "point_out" => new(ValueKind.Point),
        "hstore_out" => new(ValueKind.Hstore),
        "ltree_out" => new(ValueKind.Ltree),
        _ => new(ValueKind.String),
    };
}
