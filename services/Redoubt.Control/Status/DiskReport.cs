using System.Text.Json.Serialization;

namespace Redoubt.Control.Status;

/// <summary>Free space on the disk of a storage process.</summary>
/// <param name="Total">Size in bytes.</param>
/// <param name="Free">Free bytes.</param>
/// <param name="State">One of <see cref="DiskStates"/>.</param>
/// <param name="Message">What follows from the state; empty while there is enough space.</param>
public sealed record DiskReport(long Total, long Free, string? State, string? Message)
{
    /// <summary>Free bytes below which the state is <see cref="DiskStates.Low"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long LowBelow { get; init; }

    /// <summary>Bytes of WAL files that replication slots still need.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long HeldForSlots { get; init; }

    /// <summary>Bytes of WAL files that are not archived yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long HeldForArchive { get; init; }

    /// <summary>Estimated bytes of dropped pages that garbage collection is about to free; 0 unless the disk is half full.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Reclaimable { get; init; }
}
