using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The PostgreSQL that runs in the compute pod.</summary>
public sealed class PostgresSpec
{
    /// <summary>Major version, 17, 18 or 19 (a preview).</summary>
    [JsonPropertyName("version")] public int Version { get; set; } = 17;

    /// <summary>Image with a PostgreSQL of that version, which the agent is brought to; null: that of <c>spec.images.compute</c>.</summary>
    [JsonPropertyName("image")] public string? Image { get; set; }

    /// <summary>Images with further extensions, for PostgreSQL 18 and later.</summary>
    [JsonPropertyName("extensions")] public IList<ExtensionImageSpec>? Extensions { get; set; }

    /// <summary>
    /// PostgreSQL parameters by name: text, numbers or booleans. The custom resource's rules refuse those that Redoubt fixes.
    /// </summary>
    [JsonPropertyName("parameters")] public IDictionary<string, JsonElement>? Parameters { get; set; }

    /// <summary>Lines of pg_hba.conf that come before Redoubt's own.</summary>
    [JsonPropertyName("pgHBA")] public IList<string>? PgHba { get; set; }
}
