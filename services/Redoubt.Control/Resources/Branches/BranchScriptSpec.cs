using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>SQL that runs in a branch before the first client gets in. One of the three sources is set.</summary>
public sealed record BranchScriptSpec
{
    /// <summary>A Secret must have this label with the value <c>true</c>. Otherwise a script's error could show any Secret.</summary>
    public const string SecretLabel = "redoubt.dev/branch-script";

    [JsonPropertyName("sql")] public string? Sql { get; init; }

    [JsonPropertyName("configMapKeyRef")] public KeyReference? ConfigMapKeyRef { get; init; }

    [JsonPropertyName("secretKeyRef")] public KeyReference? SecretKeyRef { get; init; }

    /// <summary>Where it runs; null: in the application's database.</summary>
    [JsonPropertyName("database")] public string? Database { get; init; }
}
