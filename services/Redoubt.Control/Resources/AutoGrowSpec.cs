using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Automatic expansion of the storage volumes.</summary>
public sealed class AutoGrowSpec
{
    /// <summary>The largest size of a volume, a Kubernetes quantity of bytes.</summary>
    [JsonPropertyName("limit")] public string Limit { get; set; } = "";

    /// <summary>What one resize adds: a share of the size, such as <c>25%</c>, or a quantity of bytes.</summary>
    [JsonPropertyName("step")] public string Step { get; set; } = "25%";
}
