using System.Text.Json.Serialization;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Targets;

namespace Redoubt.Archive;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(Heartbeat))]
[JsonSerializable(typeof(VolumeRecord))]
internal sealed partial class NoteJson : JsonSerializerContext;
