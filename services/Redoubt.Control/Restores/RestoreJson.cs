using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Redoubt.Control.Restores;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RestoreDocument))]
[JsonSerializable(typeof(LocatedTarget))]
[JsonSerializable(typeof(EarlierArchive))]
[JsonSerializable(typeof(VolumeFork))]
internal sealed partial class RestoreJson : JsonSerializerContext
{
    public static T? TryParse<T>(string json, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
