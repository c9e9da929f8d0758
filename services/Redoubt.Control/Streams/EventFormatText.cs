namespace Redoubt.Control.Streams;

/// <summary>What the consumers of a stream must know of its events, for a person.</summary>
public static class EventFormatText
{
    /// <summary>One line, from the members of a <see cref="StreamDefinition"/>.</summary>
    public static string Of(bool includeSchema, string? decimalHandling, bool skipTruncates) =>
        $"JSON {(includeSchema ? "with schemas" : "without schemas (Kafka Connect needs schemas.enable=false)")}, "
        + decimalHandling switch
        {
            DecimalHandlings.AsString => "decimals as strings",
            DecimalHandlings.AsDouble => "decimals as doubles",
            _ => "decimals in base64",
        }
        + (skipTruncates ? ", no truncate events (consumers keep truncated rows)" : "");
}
