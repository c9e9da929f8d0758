using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>Where a replica begins.</summary>
/// <param name="Control">The counters where its pages are read, with the checkpoint that it replays from.</param>
/// <param name="LeadIn">Records that only its own log has, that checkpoint first; none when the checkpoint is the primary's.</param>
internal sealed record ReplicaStart(ControlState Control, MadeRecord[] LeadIn)
{
    /// <summary>It stays there until the log has a checkpoint (<see cref="Follow.InterimStandby"/>).</summary>
    public bool IsInterim { get; init; }

    /// <summary>From there on its log is the volume's, byte for byte.</summary>
    public Lsn TrueLog => LeadIn is [.., var last] ? WalAddress.NextRecordStart(last.End) : Control.LastOnlineCheckpointRedo;
}
