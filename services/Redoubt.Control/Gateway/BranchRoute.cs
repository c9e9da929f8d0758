using System.Text.Json.Serialization;

namespace Redoubt.Control.Gateway;

/// <summary>A branch that clients can select.</summary>
/// <param name="Name">The name by which clients select the branch.</param>
/// <param name="Volume">The only volume whose agents may serve it.</param>
public sealed record BranchRoute(string Name, string Volume)
{
    /// <summary>Why it cannot be served now, such as a script that failed. Clients get this at once instead of waiting.</summary>
    public string? Refusal { get; init; }

    /// <summary>A port that serves only this branch, on the gateway's address for clients; null: it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Port { get; init; }
}
