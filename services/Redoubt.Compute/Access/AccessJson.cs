using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Redoubt.Compute.Access;

/// <summary>The JSON of a volume's records of its settings and of what was applied.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SettingsRecord))]
[JsonSerializable(typeof(AppliedFacts.Record))]
internal sealed partial class AccessJson : JsonSerializerContext
{
    public const int Format = 1;

    /// <summary>Reads a record from the small files of a volume; null when there is none.</summary>
    /// <exception cref="InvalidOperationException">It is damaged, or of a newer release.</exception>
    public static T? Find<T>(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files, string path, JsonTypeInfo<T> type)
        where T : class, IAccessRecord
    {
        var contents = files.FirstOrDefault(file => file.Path == path).Contents;
        if (contents.IsEmpty)
        {
            return null;
        }

        string unknown = $"The volume's {path} has a format that this release does not know; use the release that wrote it.";
        try
        {
            return JsonSerializer.Deserialize(contents.Span, type) is { Format: Format } record
                ? record
                : throw new InvalidOperationException(unknown);
        }
        catch (JsonException e)
        {
            throw new InvalidOperationException(unknown, e);
        }
    }
}
