using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Volume;

/// <summary>A volume opened by this writer: everything up to <see cref="End"/> is on a write quorum of every group, and nothing above it anywhere
/// that obeys <see cref="Epoch"/>.</summary>
/// <param name="Epoch">Granted by a write quorum of every group.</param>
/// <param name="End">Where the log ends.</param>
/// <param name="Histories">Per group: every truncation in force, this epoch's last.</param>
public sealed record OpenedVolume(ulong Epoch, RecoveredEnd End, IReadOnlyList<IReadOnlyList<Truncation>> Histories)
{
    /// <summary>The highest epoch that there was before this one was asked for: of the writer before, if nobody else has tried since.</summary>
    public ulong EpochBefore { get; init; }

    /// <summary>The oldest transaction that matters to the queries of replicas, as the copies knew it; 0: none does.</summary>
    public ulong ReplicasXmin { get; init; }

    /// <summary>Under which it was opened.</summary>
    public VolumeConfiguration? Configuration { get; init; }

    /// <summary>True when nothing was ever finished here: an import must come first.</summary>
    public bool IsNew => End.Vdl < VdlRecovery.FirstRecord;
}
