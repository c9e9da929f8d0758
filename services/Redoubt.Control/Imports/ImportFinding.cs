using System.Text.Json.Serialization;

namespace Redoubt.Control.Imports;

/// <summary>One result of a check.</summary>
/// <param name="Blocks">True for an obstacle, false for a warning.</param>
/// <param name="Problem">What is wrong and where, as a sentence.</param>
/// <param name="Fix">What to do about it.</param>
public sealed record ImportFinding(
    [property: JsonPropertyName("blocks")] bool Blocks,
    [property: JsonPropertyName("problem")] string Problem,
    [property: JsonPropertyName("fix")] string Fix)
{
    /// <summary>The name for <see cref="ImportOrder.Skip"/> that removes the obstacle; null when none does.</summary>
    [JsonPropertyName("skip")] public string? Skip { get; init; }
}
