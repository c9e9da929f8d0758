using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A branch, a snapshot or unarchived WAL that some storage copy lacks.</summary>
public sealed class HoldingStatus
{
    /// <summary>One of <see cref="Status.HoldingKinds"/>.</summary>
    [JsonPropertyName("kind")] public string? Kind { get; set; }

    /// <summary>The snapshot's id, or the branch's volume id.</summary>
    [JsonPropertyName("id")] public string? Id { get; set; }

    [JsonPropertyName("name")] public string? Name { get; set; }

    /// <summary>The copies that have all of it now, in the shard that has fewest.</summary>
    [JsonPropertyName("holders")] public int Holders { get; set; }

    /// <summary>Every copy answers, and some of its pages are on none.</summary>
    [JsonPropertyName("lost")] public bool Lost { get; set; }

    /// <summary>Which copies lack it, or what to do.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
}
