using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An <see cref="Upgrades.UpgradeFinding"/> in a status.</summary>
public sealed record UpgradeFindingStatus
{
    /// <summary>One of <see cref="Upgrades.UpgradeFindingKinds"/>.</summary>
    [JsonPropertyName("kind")] public string Kind { get; init; } = "";

    [JsonPropertyName("message")] public string Message { get; init; } = "";

    /// <summary>True: pg_upgrade's job has found it. Null: the operator has, and checks it again until the switch.</summary>
    [JsonPropertyName("fromJob")] public bool? FromJob { get; init; }
}
