using System.Text.Json.Serialization;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>A compute pod in a few words.</summary>
internal sealed class ComputeCase : PodCase
{
    [JsonPropertyName("generation")] public long Generation { get; init; } = 1;

    /// <summary>Its role: a replica, or the primary.</summary>
    [JsonPropertyName("replica")] public bool Replica { get; init; }

    /// <summary>Where its image has the agent from.</summary>
    [JsonPropertyName("agentImage")] public string? AgentImage { get; init; }
    [JsonPropertyName("replayLsn")] public string? ReplayLsn { get; init; }
    [JsonPropertyName("lagMs")] public double? LagMs { get; init; }

    /// <summary>Of a replica that became the primary: whether its process has heard of it.</summary>
    [JsonPropertyName("turn")] public long? Turn { get; init; }
    [JsonPropertyName("promoted")] public bool Promoted { get; init; } = true;
    [JsonPropertyName("promotedSeconds")] public int? PromotedSeconds { get; init; }
    [JsonPropertyName("promotion")] public string? Promotion { get; init; }

    /// <summary>False: the agent of release 33c64ee.</summary>
    [JsonPropertyName("takesOrders")] public bool TakesOrders { get; init; }
    [JsonPropertyName("leaseMs")] public string? LeaseMs { get; init; }
    [JsonPropertyName("superseded")] public string? Superseded { get; init; }
    [JsonPropertyName("attempt")] public int Attempt { get; init; }
    [JsonPropertyName("epoch")] public long Epoch { get; init; } = 1;
    [JsonPropertyName("message")] public string? Message { get; init; }
    [JsonPropertyName("oldConfig")] public bool OldConfig { get; init; }
    /// <summary>Copies that are complete by their own word only.</summary>
    [JsonPropertyName("lagging")] public List<int>? Lagging { get; init; }

    /// <summary>Parameters that PostgreSQL does not take, with its words.</summary>
    [JsonPropertyName("rejected")] public Dictionary<string, string>? Rejected { get; init; }

    /// <summary>What the agent warns of.</summary>
    [JsonPropertyName("warnings")] public List<string>? Warnings { get; init; }

    [JsonPropertyName("changedBySql")] public List<string>? ChangedBySql { get; init; }

    /// <summary>What pgshim has turned off.</summary>
    [JsonPropertyName("disabled")] public List<string>? Disabled { get; init; }

    /// <summary>Subscriptions of the database app that it holds back.</summary>
    [JsonPropertyName("held")] public List<string>? Held { get; init; }

    /// <summary>Indexes whose collation has changed; null: the primary has not checked.</summary>
    [JsonPropertyName("reindex")] public List<string>? Reindex { get; init; }

    /// <summary>Its report on an import; a pod with one has the Secret.</summary>
    [JsonPropertyName("import")] public System.Text.Json.Nodes.JsonObject? Import { get; init; }
    [JsonPropertyName("lastWords")] public string? LastWords { get; init; }
    [JsonPropertyName("silences")] public int Silences { get; init; }
    [JsonPropertyName("pendingRestart")] public List<string>? PendingRestart { get; init; }
}
