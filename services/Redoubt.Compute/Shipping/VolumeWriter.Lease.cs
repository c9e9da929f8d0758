using Redoubt.Processes;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// The lease [I]: who writes is believed only while so many copies of every group have lately confirmed its epoch that no other writer can have opened
/// the volume without one of them: copies - write quorum + 1. Reads need no more than that, commits a write quorum.
/// </summary>
public sealed partial class VolumeWriter
{
    private readonly Lease _lease = new();

    /// <summary>How long after a confirmation this writer may be believed, ms.</summary>
    public required int LeaseMs { get; init; }

    /// <summary>Called with the end of the lease (ms of <see cref="BootClock"/>) whenever it moved on.</summary>
    public Action<ulong>? LeaseMoved { get; set; }

    /// <summary>Called once, with the reason, when the lease ran out after it was held.</summary>
    public Action<string>? LeaseLost { get; set; }

    /// <summary>End of the lease, ms of <see cref="BootClock"/>; 0: it was never held.</summary>
    public ulong LeaseUntilMs => _lease.UntilMs;

    private void KeepLease()
    {
        int weakest, answer;
        ulong confirmed, now = BootClock.NowMs;
        lock (_gate)
        {
            confirmed = _quorum.Confirmed(out weakest);
        }

        if (!_lease.Update(confirmed, (ulong)LeaseMs, now))
        {
            return;
        }

        if (!_lease.IsLost)
        {
            LeaseMoved?.Invoke(_lease.UntilMs);
            return;
        }

        lock (_gate)
        {
            answer = _streams[weakest].Count(s => s.IsConnected && _quorum.Confirmed(weakest, s.Segment.Copy) + (ulong)LeaseMs > now);
        }

        LeaseLost?.Invoke(
            $"fewer than {_shape.Copies - _shape.WriteQuorum + 1} copies of group {weakest} have confirmed epoch {Volume.Epoch} for {LeaseMs} ms ({answer} of {_shape.Copies} do), so another primary may have the volume");
    }
}
