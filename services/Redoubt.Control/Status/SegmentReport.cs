using System.Text.Json.Serialization;

namespace Redoubt.Control.Status;

/// <summary>One segment in a <see cref="StorageReport"/>.</summary>
public sealed record SegmentReport
{
    /// <summary>Protection group.</summary>
    public int Group { get; init; }

    /// <summary>The newest epoch that the segment has accepted.</summary>
    public long Epoch { get; init; }

    /// <summary>Segment complete LSN.</summary>
    public string? Scl { get; init; }

    /// <summary>The LSN up to which WAL is applied to pages.</summary>
    public string? AppliedLsn { get; init; }

    /// <summary>Volume durable LSN, as far as the segment knows it.</summary>
    public string? Vdl { get; init; }

    /// <summary>The LSN at which the segment's retained WAL begins.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LogStart { get; init; }

    /// <summary>Below this LSN the segment keeps only the page versions that pins need.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Horizon { get; init; }

    /// <summary>One of <see cref="SegmentStates"/>.</summary>
    public string? State { get; init; }

    /// <summary>Why the segment is not complete; empty when it is.</summary>
    public string? Message { get; init; }

    /// <summary>The segment has taken itself out of service because its disk corrupts data.</summary>
    public bool Quarantined { get; init; }

    /// <summary>Whether the scrub has read all stored data once since the process started; null when scrubbing is off.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsScrubbed { get; init; }

    /// <summary>Progress of a restore; null when the segment has all pages.</summary>
    public HydrationReport? Hydrating { get; init; }

    /// <summary>The group's archive; null when there is none.</summary>
    public ArchiveReport? Archive { get; init; }

    /// <summary>Id of the disk, by which configurations name the member.</summary>
    public string? Disk { get; init; }

    /// <summary>Generation of the stored configuration; 0 without one.</summary>
    public long Generation { get; init; }

    /// <summary>One of <see cref="MembershipStates"/>.</summary>
    public string? Membership { get; init; }

    /// <summary>Identifies this run of the process on this disk; null until the disk has recorded it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Run { get; init; }

    /// <summary>A counter that grows while the disk is written. It decreases only if the disk is rolled back to an older state.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? DiskVersion { get; init; }

    /// <summary>The last part of the <see cref="Rollback"/> message for a disk that is no longer a member.</summary>
    internal const string FormerMember = "this disk was put back or replaced, and does not vote; the operator or the supervisor makes it "
        + "a member again when the other copies answer: start them, or give a lost one an empty disk";

    /// <summary>What was rolled back to an older state within the last day, and what to do; null: nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Rollback { get; init; }

    /// <summary>Which shards of the pages the segment holds; null in a volume that cannot be divided into shards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ShardsReport? Shards { get; init; }

    /// <summary>The writer to which the segment granted its last epoch (<see cref="Protocol.WriterId"/>).</summary>
    public string? Writer { get; init; }

    /// <summary>Milliseconds for which the segment has heard nothing from any writer.</summary>
    public long? WriterSilentMs { get; init; }
}
