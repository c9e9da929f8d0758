using System.Text.Json.Serialization;

namespace Redoubt.Control.Restores;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RestoreDocument))]
[JsonSerializable(typeof(LocatedTarget))]
[JsonSerializable(typeof(EarlierArchive))]
[JsonSerializable(typeof(VolumeFork))]
internal sealed partial class RestoreJson : JsonSerializerContext;
