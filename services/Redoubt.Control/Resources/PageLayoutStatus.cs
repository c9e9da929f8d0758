using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Which copies hold the pages of a cluster that has three page copies, or changes to or from them.</summary>
public sealed class PageLayoutStatus
{
    /// <summary>Copies of each page that are in force: 6 or 3.</summary>
    [JsonPropertyName("pageCopies")] public int PageCopies { get; set; }

    /// <summary>1 while three copies hold every page, otherwise 2.</summary>
    [JsonPropertyName("pageShards")] public int PageShards { get; set; }

    /// <summary>The fewest holders of any shard that are neither down, stale, being rebuilt nor being restored.</summary>
    [JsonPropertyName("currentHolders")] public int CurrentHolders { get; set; }

    /// <summary>The layout that it changes to, and what that waits for; null: no change is under way.</summary>
    [JsonPropertyName("change")] public string? Change { get; set; }

    /// <summary>All of this for people, with a warning if the zones do not protect the pages.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
}
