using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Postgres;

/// <summary>
/// <c>spec.postgres.extensions</c> as JSON, the form in which pods and the status have it. Equal lists have equal text, and the empty
/// list is null.
/// </summary>
public static class ExtensionImages
{
    /// <summary>Each image is mounted in a subfolder of its name.</summary>
    public const string Folder = "/extensions";

    /// <summary>Appended to <see cref="Folder"/> for the images of the version that an upgrade starts from.</summary>
    public const string OldSuffix = "-old";

    /// <summary>The agent's argument for trying the images out, without a volume.</summary>
    public const string CheckMode = "check-extensions";

    /// <summary>The text is part of a pod's hash. It has no dollar sign, because Kubernetes would expand that in a variable.</summary>
    public static string? ToJson(IList<ExtensionImageSpec>? extensions) => extensions is null or []
        ? null
        : JsonSerializer.Serialize(extensions, ExtensionImagesJson.Default.IListExtensionImageSpec)
            .Replace("$", @"\u0024", StringComparison.Ordinal);

    /// <exception cref="JsonException">The text is no such list.</exception>
    public static IList<ExtensionImageSpec>? Parse(string? json) =>
        json is null ? null : JsonSerializer.Deserialize(json, ExtensionImagesJson.Default.IListExtensionImageSpec);

    public static IEnumerable<string> References(string? json) => (Parse(json) ?? []).Select(extension => extension.Image.Reference);
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IList<ExtensionImageSpec>))]
internal sealed partial class ExtensionImagesJson : JsonSerializerContext;
