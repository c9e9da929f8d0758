using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The object store that a cluster archives to, and how its archive is verified.</summary>
public sealed class ArchiveSpec : ObjectStoreSpec
{
    /// <summary>Cron schedule, in UTC, of test restores; null: there are none.</summary>
    [JsonPropertyName("verify")] public string? Verify { get; set; }

    /// <summary>How long a test restore may take, for example <c>90m</c>; null: six hours.</summary>
    [JsonPropertyName("verifyTimeout")] public string? VerifyTimeout { get; set; }
}
