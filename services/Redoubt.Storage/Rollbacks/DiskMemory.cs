using System.Text.Json.Serialization;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Storage.Rollbacks;

/// <summary>The part of a root's segment file that detects disks which were rolled back (docs/decisions/0155). Immutable.</summary>
internal sealed record DiskMemory
{
    /// <summary>The value for a disk that has stored nothing.</summary>
    public static readonly DiskMemory None = new() { Runs = [], Seen = [] };

    /// <summary>A counter that grows with every change that others may rely on.</summary>
    public ulong Version { get; init; }

    /// <summary>The latest runs of the storage process on this disk, oldest first.</summary>
    public required IReadOnlyList<StoredRun> Runs { get; init; }

    /// <summary>The sightings: how far each other member's disk was seen to have come.</summary>
    public required IReadOnlyList<StoredSighting> Seen { get; init; }

    /// <summary>The disk was a member, and is not any more.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasMember { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RollbackKind Rollback { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RollbackUnixMs { get; init; }

    /// <summary>The value after a newer configuration is stored.</summary>
    /// <param name="seat">The disk's role in the new configuration.</param>
    /// <param name="wasSeated">The previous configuration had the disk among its members.</param>
    /// <param name="isFormerMember">The disk had lost its membership earlier.</param>
    /// <param name="isRestore">The volume was restored since the configuration before.</param>
    public DiskMemory Under(Seat seat, bool wasSeated, bool isFormerMember, bool isRestore, TimeProvider time)
    {
        bool wasMember = wasSeated || isFormerMember;
        var memory = this with { WasMember = wasMember && !seat.InMembers };
        return (isRestore && wasMember) switch
        {
            true when !seat.InMembers => memory.With(RollbackKind.Abandoned, time),
            true when isFormerMember => memory.With(RollbackKind.Restored, time),
            _ => memory,
        };
    }

    public DiskMemory With(RollbackKind kind, TimeProvider time) =>
        this with { Rollback = kind, RollbackUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
}
