using System.Text.Json.Serialization;

namespace Redoubt.Streaming.Progress;

/// <summary>The JSON form of a stream's state. A change that an earlier release would misread needs a new format number.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    IgnoreReadOnlyProperties = true,
    RespectRequiredConstructorParameters = true,
    Converters = [typeof(LsnConverter)])]
[JsonSerializable(typeof(StreamPosition))]
[JsonSerializable(typeof(TableState))]
internal sealed partial class StateJson : JsonSerializerContext;
