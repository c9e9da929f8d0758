using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An image with extensions, in CloudNativePG's layout. Every path is a folder of that image.</summary>
public sealed record ExtensionImageSpec
{
    /// <summary>Also the name of the folder in which the image is mounted.</summary>
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    [JsonPropertyName("image")] public ImageVolumeSpec Image { get; init; } = new();

    /// <summary>Null or empty: <c>share</c>.</summary>
    [JsonPropertyName("extension_control_path")] public IList<string>? ExtensionControlPath { get; init; }

    /// <summary>Null or empty: <c>lib</c>.</summary>
    [JsonPropertyName("dynamic_library_path")] public IList<string>? DynamicLibraryPath { get; init; }

    [JsonPropertyName("ld_library_path")] public IList<string>? LdLibraryPath { get; init; }

    [JsonPropertyName("bin_path")] public IList<string>? BinPath { get; init; }

    [JsonPropertyName("env")] public IList<ExtensionVariableSpec>? Env { get; init; }
}
