using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Whether the primary sleeps, and what the operator must remember about that between reconciliations.</summary>
public sealed record SleepStatus
{
    /// <summary>An annotation that users set on a cluster. Each new value asks the primary to sleep, once.</summary>
    public const string SleepAnnotation = "redoubt.dev/sleep";

    /// <summary>An annotation that users set on a cluster or a branch. Each new value wakes the primary, once.</summary>
    public const string WakeAnnotation = "redoubt.dev/wake";

    /// <summary>The state in one word. It is always set: server-side apply turns an object that loses all its fields into null.</summary>
    [JsonPropertyName("state")]
    public string State => this switch
    {
        { WakingSince: not null } => "Waking",
        { ReleasedPod: not null } => "Released",
        { Since: not null } => "Sleeping",
        _ => "Awake",
    };

    /// <summary>When the primary fell asleep, UTC; null while it is awake.</summary>
    [JsonPropertyName("since")] public DateTime? Since { get; init; }

    /// <summary>What keeps the primary from sleeping.</summary>
    [JsonPropertyName("keptAwakeBy")] public string? KeptAwakeBy { get; init; }

    /// <summary>What keeps the pod of a sleeping primary from being deleted.</summary>
    [JsonPropertyName("podKeptBy")] public string? PodKeptBy { get; init; }

    /// <summary>The pod that the operator deletes (releases) because the primary sleeps. It is recorded before the deletion.</summary>
    [JsonPropertyName("releasedPod")] public string? ReleasedPod { get; init; }

    /// <summary>Hash of the spec's generation and the passwords at that time.</summary>
    [JsonPropertyName("releasedWith")] public string? ReleasedWith { get; init; }

    /// <summary>When the operator began to start a pod in place of the released one, UTC.</summary>
    [JsonPropertyName("wakingSince")] public DateTime? WakingSince { get; init; }

    /// <summary>The last value of <see cref="SleepAnnotation"/> that was handled.</summary>
    [JsonPropertyName("sleepRequest")] public string? SleepRequest { get; init; }

    /// <summary>The last value of <see cref="WakeAnnotation"/> that was handled.</summary>
    [JsonPropertyName("wakeRequest")] public string? WakeRequest { get; init; }
}
