using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The branch that a new cluster is detached from.</summary>
public sealed record BranchSourceSpec
{
    /// <summary>Name of the DatabaseBranch, in the same namespace.</summary>
    [JsonPropertyName("name")] public string Name { get; init; } = "";
}
