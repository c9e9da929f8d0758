using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The user's consent to a major upgrade. Raising <see cref="PostgresSpec.Version"/> starts that upgrade.</summary>
public sealed record UpgradeSpec
{
    /// <summary>The target version for which the rest holds.</summary>
    [JsonPropertyName("version")] public int Version { get; init; }

    /// <summary>Some of <see cref="Upgrades.UpgradeFindingKinds.NeedingConsent"/>.</summary>
    [JsonPropertyName("accept")] public IList<string>? Accept { get; init; }

    /// <summary>Each new value starts another attempt.</summary>
    [JsonPropertyName("attempt")] public string? Attempt { get; init; }
}
