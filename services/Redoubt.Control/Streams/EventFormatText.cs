namespace Redoubt.Control.Streams;

/// <summary>Describes the format of a stream's events for people who write consumers.</summary>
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
