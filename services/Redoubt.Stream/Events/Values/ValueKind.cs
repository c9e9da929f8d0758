namespace Redoubt.Streaming.Events.Values;

/// <summary>The representations of values: the rows of the table of types in docs/reference/change-events.md.</summary>
internal enum ValueKind
{
    String,
    Json,
    Xml,
    Uuid,
    Ltree,
    Enum,
    Boolean,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Decimal,
    VariableDecimal,
    Money,
    DecimalString,
    DecimalDouble,
    MoneyString,
    MoneyDouble,
    Date,
    Time,
    Timestamp,
    ZonedTime,
    ZonedTimestamp,
    Interval,
    Bytes,
    Bit,
    Bits,
    Point,
    Hstore,
    Array,

    /// <summary>A dropped type whose representation is no longer known. Its values are written as <c>{"text": …}</c>.</summary>
    Unknown,
}
