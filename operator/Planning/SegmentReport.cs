using System.Text.Json.Serialization;

namespace Redoubt.Operator.Planning;

/// <summary>One segment in a <see cref="StorageReport"/>.</summary>
public sealed record SegmentReport
{
    [JsonPropertyName("group")] public int Group { get; init; }
    [JsonPropertyName("epoch")] public long Epoch { get; init; }
    [JsonPropertyName("scl")] public string? Scl { get; init; }
    [JsonPropertyName("appliedLsn")] public string? AppliedLsn { get; init; }
    [JsonPropertyName("vdl")] public string? Vdl { get; init; }
    [JsonPropertyName("state")] public string? State { get; init; }
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>Of the configuration that the copy has stored; 0: none.</summary>
    [JsonPropertyName("generation")] public long Generation { get; init; }

    /// <summary><c>member</c>, <c>learner</c>, <c>changing</c> or, for a member of an older release, <c>unconfigured</c>; null: a program of release 33c64ee.</summary>
    [JsonPropertyName("membership")] public string? Membership { get; init; }

    /// <summary>The copy has taken itself out for good, as its disk cannot be trusted.</summary>
    [JsonPropertyName("quarantined")] public bool IsQuarantined { get; init; }

    /// <summary>Of a copy that is made from a snapshot or an archive: pages that it has and pages in all, about; null: it has all.</summary>
    [JsonPropertyName("hydrating")] public CopyingReport? Copying { get; init; }
    [JsonPropertyName("archive")] public ArchiveReport? Archive { get; init; }
}
