using System.Text.Json;

namespace Redoubt.Control.Streams;

/// <summary>
/// The formats of a <see cref="StreamDefinition"/>. Readers ignore members that they do not know, so a definition has the lowest format
/// whose readers know all that it uses, and an earlier release refuses it (decision 0167).
/// </summary>
public static class StreamFormats
{
    /// <summary>The format of release 0.2.0.</summary>
    public const int First = 1;

    /// <summary>The highest format that this release reads.</summary>
    public const int Current = 2;

    public static int Of(StreamDefinition stream) => stream switch
    {
        { DecimalHandling: not null } or { SkipTruncates: true } => 2,
        { Kafka: { ReplicationFactor: not null } or { SaslUser: not null } } => 2,
        { PublishViaPartitionRoot: true } or { SnapshotRequests: not null } => 2,
        _ => First,
    };

    /// <summary>The value of <c>REDOUBT_STREAM</c>. From format 2 on, the definition is inside an object that has the number.</summary>
    public static string Write(StreamDefinition stream)
    {
        string json = JsonSerializer.Serialize(stream, StreamJson.Default.StreamDefinition);
        return Of(stream) == First ? json : FormattableString.Invariant($$"""{"format":{{Of(stream)}},"definition":{{json}}}""");
    }

    /// <summary>The inverse of <see cref="Write"/>.</summary>
    /// <exception cref="JsonException">The text is not a definition, or has the format of a later release.</exception>
    public static StreamDefinition? Read(string json)
    {
        var root = JsonElement.Parse(json);
        if (root.ValueKind == JsonValueKind.Object && root.TryGetProperty("format", out var format))
        {
            root = format.ValueKind == JsonValueKind.Number && format.TryGetInt32(out int number) && number is >= First and <= Current
                && root.TryGetProperty("definition", out var inner)
                ? inner
                : throw new JsonException($"This release reads formats up to {Current}; use images of the operator's release.");
        }

        return root.Deserialize(StreamJson.Default.StreamDefinition);
    }
}
