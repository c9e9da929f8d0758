using Redoubt.Compute.Volume;
using Redoubt.Processes;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// The lease [I]: who writes is believed only while so many copies of every group have lately confirmed its epoch that no other writer can have opened
/// the volume without one of them: copies - write quorum + 1. Reads need no more than that, commits a write quorum.
/// </summary>
public sealed partial class VolumeWriter
{
    /// <summary>A confirmation that is older is stuck behind WAL: an idle stream brings one with every beat.</summary>
    private const int StaleAfterMs = 2 * IdleBeatMs;

    /// <summary>After a proof that the first copies were too slow for, all copies are asked at once for this long.</summary>
    private const int AskAllMs = 1_000;

    private static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(5);
    private readonly Lease _lease = new();
    private readonly List<(ulong After, TaskCompletionSource Done)> _proofs = [];
    private volatile bool _awaitsProof;
    private ulong _askedAt;
    private long _asksAllUntil;

    /// <summary>How long after a confirmation this writer may be believed, ms.</summary>
    public required int LeaseMs { get; init; }

    /// <summary>Called with the end of the lease (ms of <see cref="BootClock"/>) whenever it moved on.</summary>
    public Action<ulong>? LeaseMoved { get; set; }

    /// <summary>Called once, with the reason, when the lease ran out after it was held.</summary>
    public Action<string>? LeaseLost { get; set; }

    /// <summary>End of the lease, ms of <see cref="BootClock"/>; 0: it was never held.</summary>
    public ulong LeaseUntilMs => _lease.UntilMs;

    /// <summary>Completes when copies have confirmed the epoch after the call, so that no other writer had the volume before it.</summary>
    internal async Task ProveEpochAsync(CancellationToken cancellation)
    {
        var proof = (After: BootClock.NowUs, Done: new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            _proofs.Add(proof);
            _awaitsProof = true;
        }

        try
        {
            SpinWait.SpinUntil(() => BootClock.NowUs > proof.After);
            if (Environment.TickCount64 >= Volatile.Read(ref _asksAllUntil))
            {
                AskForEpoch(all: false);
                await proof.Done.Task.WaitAsync(TimeSpan.FromMilliseconds(LateMs), cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (proof.Done.Task.IsCompleted)
                {
                    return;
                }

                Volatile.Write(ref _asksAllUntil, Environment.TickCount64 + AskAllMs);
            }

            AskForEpoch(all: true);
            await proof.Done.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _proofs.Remove(proof);
                _awaitsProof = _proofs.Count > 0;
            }
        }
    }

    /// <summary>
    /// Sends a heartbeat to the copies that get WAL at once, which include a blocking set. Any other copy would first have to sync the
    /// WAL that has gathered for it, so it is asked only with <paramref name="all"/>, or if one of the first is not connected.
    /// </summary>
    private void AskForEpoch(bool all)
    {
        for (int g = 0; g < _groups.Length; g++)
        {
            ulong prompt = Volatile.Read(ref _prompt[g]);
            bool IsPrompt(SegmentStream stream) => (prompt >> stream.Segment.Copy & 1) != 0;
            bool asksAll = all || Array.Exists(_streams[g], stream => IsPrompt(stream) && !stream.IsConnected);
            Shipment beat;
            lock (_gate)
            {
                beat = MakeBeatLocked(g, BootClock.NowUs);
            }

            foreach (var stream in _streams[g])
            {
                if (asksAll || IsPrompt(stream) || stream.IsFollowed)
                {
                    stream.Heartbeat(beat);
                }
            }

            beat.Release();
        }
    }

    private void CompleteProofsLocked()
    {
        ulong confirmed = _proofs.Count > 0 ? _quorum.Confirmed(out _) : 0;
        foreach (var (after, done) in _proofs)
        {
            _ = confirmed > after && done.TrySetResult();
        }
    }

    private void KeepLease()
    {
        int weakest, answer;
        ulong confirmed, now = BootClock.NowMs;
        lock (_gate)
        {
            confirmed = _quorum.Confirmed(out weakest) / TimeSpan.MicrosecondsPerMillisecond;
        }

        if (confirmed != 0 && confirmed + StaleAfterMs < now && _askedAt + IdleBeatMs < now && !_lease.IsLost)
        {
            _askedAt = now;
            var stop = _stop.Token;

            // Also copies without a stream: a stalled disk has ended it, and may hold up the greeting for the next one.
            foreach (var stream in _streams.SelectMany(g => g))
            {
                _ = Task.Run(() => ConfirmAsync(stream.Segment, stop), stop);
            }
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
            answer = _streams[weakest].Count(s =>
                (_quorum.Confirmed(weakest, s.Segment.Copy) / TimeSpan.MicrosecondsPerMillisecond) + (ulong)LeaseMs > now);
        }

        LeaseLost?.Invoke(
            $"fewer than {_shape.Copies - _shape.WriteQuorum + 1} copies of group {weakest} have confirmed epoch {Volume.Epoch} for {LeaseMs} ms ({answer} of {_shape.Copies} do), so another primary may have the volume");
    }

    /// <summary>Asks a copy for its epoch beside the stream, where the clock of a batch may wait behind WAL for longer than the lease.</summary>
    private async Task ConfirmAsync(GrpcSegment segment, CancellationToken stop)
    {
        try
        {
            using var timeout = stop.WithTimeout(ConfirmTimeout);
            ulong asked = BootClock.NowUs;
            var vote = await segment.ConfirmEpochAsync(Volume.Epoch, timeout.Token).ConfigureAwait(false);
            lock (_gate)
            {
                _quorum.Confirm(segment.Group, _quorum.SeatOf(segment.Group, segment.Copy, vote), asked);
            }

            WakeAcks();
        }
        catch (Exception)
        {
            // No answer is no confirmation. The stream reports what is wrong with the copy.
        }
    }
}
