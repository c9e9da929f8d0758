using System.Text.Json.Serialization;

namespace Redoubt.Control.Streams;

/// <summary>The JSON form of a change stream's documents. Null members are left out, and readers ignore unknown ones.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StreamDefinition))]
[JsonSerializable(typeof(ChangeStreamReport))]
[JsonSerializable(typeof(ReaderOrder))]
[JsonSerializable(typeof(ReaderAnswer))]
public sealed partial class StreamJson : JsonSerializerContext;
