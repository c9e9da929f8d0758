using System.Text.Json.Serialization;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Storage.Rollbacks;

/// <summary>The part of a root's segment file by which disks that were put back are noticed (docs/decisions/0155). Immutable.</summary>
internal sealed record DiskMemory
{
    /// <summary>Of a disk that has stored none.</summary>
    public static readonly DiskMemory None = new() { Runs = [], Seen = [] };

    /// <summary>Grows with every change that others may rely on.</summary>
    public ulong Version { get; init; }

    /// <summary>The last starts, oldest first.</summary>
    public required IReadOnlyList<StoredRun> Runs { get; init; }

    /// <summary>How far the other members' disks have come.</summary>
    public required IReadOnlyList<StoredSighting> Seen { get; init; }

    /// <summary>The disk has lost a seat among the members.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasMember { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RollbackKind Rollback { get; init; }

    /// <summary>When <see cref="Rollback"/> was found.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long RollbackUnixMs { get; init; }

    /// <summary>This after a newer configuration.</summary>
    /// <param name="seat">The disk's, in that configuration.</param>
    /// <param name="wasSeated">The configuration before has it among the members.</param>
    /// <param name="isFormerMember">It had lost its seat earlier.</param>
    /// <param name="isRestore">The volume was restored since the configuration before.</param>
    public DiskMemory Under(Seat seat, bool wasSeated, bool isFormerMember, bool isRestore, TimeProvider time)
    {
        bool wasMember = wasSeated || isFormerMember;
        var memory = this with { WasMember = wasMember && !seat.InMembers };
        return !isRestore || !wasMember ? memory
            : !seat.InMembers ? memory.With(RollbackKind.Abandoned, time)
            : isFormerMember ? memory.With(RollbackKind.Restored, time)
            : memory;
    }

    public DiskMemory With(RollbackKind kind, TimeProvider time) =>
        this with { Rollback = kind, RollbackUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
}
