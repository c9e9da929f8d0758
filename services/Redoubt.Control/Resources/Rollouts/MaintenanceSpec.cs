using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>When the operator may replace pods of a cluster or a pool because they are outdated. Repairs never wait for it.</summary>
public sealed record MaintenanceSpec
{
    public const string ApprovalRequired = "Required";

    /// <summary>Null: at any time.</summary>
    [JsonPropertyName("window")] public MaintenanceWindowSpec? Window { get; init; }

    /// <summary><see cref="ApprovalRequired"/>, or <c>Automatic</c>, which is the same as null.</summary>
    [JsonPropertyName("approval")] public string? Approval { get; init; }
}
