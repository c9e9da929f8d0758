using Redoubt.Compute.Pages;
using Redoubt.Compute.Volume;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Replica;

/// <summary>One copy of one group, with its last reply to a <see cref="VolumeWatch"/>.</summary>
internal sealed class WatchedCopy(GrpcSegment segment)
{
    /// <summary>Added to the pause between two looks while the volume is idle.</summary>
    public const int IdlePauseMs = 5_000;

    private const int HeardLatelyMs = 3_000, AwaitedLatelyMs = 1_000;
    private volatile AttendReply? _last;
    private long _heardUntil;
    private long _awaitedUntil;

    public GrpcSegment Segment => segment;

    public SegmentLatency Latency { get; } = new();

    public SegmentState? State => _last?.State;

    public ulong Delivered { get; set; }

    public ulong Horizon => _last?.Horizon ?? 0;

    public bool IsHeard => Environment.TickCount64 < Volatile.Read(ref _heardUntil);

    /// <summary>Whether the copy has answered recently, and has applied all its WAL.</summary>
    public bool IsAtRest => IsHeard && State!.Applied >= State.Scl;

    /// <summary>Records a reply. From now on, page and log streams go only to the run of the storage process that has sent it.</summary>
    public void Heard(AttendReply reply)
    {
        segment.Run = reply.State.Run;
        segment.Zone = reply.State.Zone;
        _last = reply;
        Volatile.Write(ref _heardUntil, Environment.TickCount64 + HeardLatelyMs + (reply.State.Idle ? IdlePauseMs : 0));
    }

    public void IsGone() => Volatile.Write(ref _heardUntil, 0);

    /// <summary>Records that a stream is waiting for this copy's WAL.</summary>
    public void NoteAwaited() => Volatile.Write(ref _awaitedUntil, Environment.TickCount64 + AwaitedLatelyMs);

    /// <summary>Checks whether the copy still answers, but only if a stream is waiting for its WAL.</summary>
    public async Task ProbeIfAwaitedAsync(TimeSpan timeout)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _awaitedUntil)
            && await TimedCalls.TryAsync(segment.GetStateAsync, timeout, TimeProvider.System, default).ConfigureAwait(false) is null)
        {
            IsGone();
        }
    }
}
