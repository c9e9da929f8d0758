using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Asks the primary to hand over to its peer.</summary>
public sealed class DemoteSpec
{
    /// <summary>The term that shall end.</summary>
    [JsonPropertyName("term")] public long Term { get; set; }

    /// <summary>Accepts what needs consent.</summary>
    [JsonPropertyName("force")] public bool? Force { get; set; }
}
