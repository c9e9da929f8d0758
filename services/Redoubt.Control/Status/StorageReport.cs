using System.Text.Json.Serialization;

namespace Redoubt.Control.Status;

/// <summary>The <c>/status</c> document of a storage process. A member that the process's release does not know yet is null or 0.</summary>
public sealed record StorageReport
{
    /// <summary>The file in the data directory that holds <see cref="Successor"/>. Its name ends with the number of its format.</summary>
    public const string SuccessorFile = Processes.SuccessorFile.Name;

    public string? Name { get; init; }

    public string? Zone { get; init; }

    /// <summary>Which storage copy the process holds, from 0.</summary>
    public int Index { get; init; }

    /// <summary>See <see cref="ProcessStates"/>.</summary>
    public string? State { get; init; }

    /// <summary>One segment for each protection group.</summary>
    public IReadOnlyList<SegmentReport> Segments { get; init => field = value ?? []; } = [];

    public DiskReport? Disk { get; init; }

    /// <summary>Progress while the state is <see cref="ProcessStates.Restoring"/>; otherwise null, and left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SeedingReport? Seeding { get; init; }

    /// <summary>The branches that the process holds; null, and omitted from the JSON, while it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BranchesReport? Branches { get; init; }

    /// <summary>What the process holds of each snapshot and branch that it knows; null while it has no segments.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<HoldingReport>? Holdings { get; init; }

    /// <summary>Its release is before <see cref="Protocol.Releases.Oldest"/>, the first that reports <see cref="Holdings"/>.</summary>
    [JsonIgnore]
    public bool IsTooOld => Segments.Count > 0 && Holdings is null;

    /// <summary>The history window on this copy; null, and omitted from the JSON, while the copy keeps none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HistoryReport? History { get; init; }

    /// <summary>Its earliest point while it keeps no window.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HistoryReport? Reach { get; init; }

    /// <summary>The volume that has replaced this one in its cluster; null, and omitted from the JSON, if the process knows none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Successor { get; init; }
}
