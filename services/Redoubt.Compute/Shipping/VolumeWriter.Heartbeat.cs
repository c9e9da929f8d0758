using System.Buffers;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Shipping;

/// <summary>The VDL for idle streams, and the horizon below which nobody reads any more.</summary>
public sealed partial class VolumeWriter
{
    private const int BeatMs = 20;
    private const int IdleBeatMs = 1000;
    private const int LeaseEndPollMs = 50;
    private const int HorizonSteps = 12;
    private const int LowPart = 60;

    private readonly Queue<(long At, ulong Lsn)> _horizons = new();
    private TaskCompletionSource _streamsChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ulong[] _told;     // per group: the VDL that copies have heard who get log at once
    private ulong _heartbeatVdl;
    private long _heartbeatAt;
    private long _shippedAt;
    private ulong _gcHorizon;

    /// <summary>How long ago the lowest read point is taken as the horizon, ms. A read that takes longer may be refused, and is made again at a
    /// newer read point. While a disk is running out of room, a part of it.</summary>
    public required int HorizonAgeMs { get; init; }

    /// <summary>Completes the next time a stream connects.</summary>
    public Task WhenStreamsChange
    {
        get
        {
            lock (_gate)
            {
                return _streamsChanged.Task;
            }
        }
    }

    /// <summary>Before a stop: waits until the connected copies have heard the VDL. They archive no log beyond the one that they know.</summary>
    /// <param name="timeout">After it, copies that are slow learn it from their peers or the next writer.</param>
    public async Task AnnounceVdlAsync(TimeSpan timeout)
    {
        for (ulong since = BootClock.NowUs; BootClock.NowUs - since < timeout.TotalMicroseconds; await Task.Delay(5).ConfigureAwait(false))
        {
            lock (_gate)
            {
                if (_streams.Index().All(g => g.Item.All(s => !s.IsConnected || _quorum.Returned(g.Index, s.Segment.Copy) > since)))
                {
                    return;
                }

                _heartbeatVdl = ulong.MaxValue;
            }

            WakeAcks();
        }
    }

    /// <inheritdoc cref="AckThread.Wake"/>
    internal void WakeAcks() => _acks?.Wake();

    internal void StreamsChanged()
    {
        lock (_gate)
        {
            _heartbeatVdl = ulong.MaxValue; // who has just connected has heard nothing, and pages wait for it
            _streamsChanged.TrySetResult();
            _streamsChanged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        WakeAcks();
    }

    /// <summary>Tells idle streams how far the VDL has come, so that segments apply; once a second in any case, to hear what they have applied.</summary>
    /// <returns>In how many milliseconds to call again.</returns>
    internal int Beat()
    {
        TellFollowed();
        long now = Environment.TickCount64;
        for (int g = 0; g < _groups.Length; g++)
        {
            PageReadPoint(g); // moves it on, so that the horizon follows even when no page is read
        }

        KeepLease();
        WatchRoom();
        int late = Math.Min(KeepUp(now), (int)Math.Max(LeaseEndPollMs, ((long)LeaseUntilMs - (long)BootClock.NowMs) / 2));

        Shipment[] beats;
        lock (_gate)
        {
            MoveHorizonLocked(now);
            long sinceBeat = now - _heartbeatAt;
            bool moved = _quorum.Vdl != _heartbeatVdl;
            if (sinceBeat < (moved ? BeatMs : IdleBeatMs))
            {
                return Math.Min(late, (int)((moved ? BeatMs : IdleBeatMs) - sinceBeat));
            }

            // A copy answers only a heartbeat with a clock. A single group's last shipment has just renewed the lease.
            bool isOnlyNews = moved && _heartbeatVdl != ulong.MaxValue && _groups.Length == 1 && now - _shippedAt < 2 * BeatMs;
            _heartbeatVdl = _quorum.Vdl;
            _heartbeatAt = now;
            beats = new Shipment[_groups.Length];
            for (int g = 0; g < _groups.Length; g++)
            {
                beats[g] = MakeBeatLocked(g, isOnlyNews ? 0 : BootClock.NowUs);
            }
        }

        for (int g = 0; g < _groups.Length; g++)
        {
            foreach (var stream in _streams[g])
            {
                stream.Heartbeat(beats[g]);
            }

            beats[g].Release();
        }

        return Math.Min(late, BeatMs);
    }

    /// <summary>Copies whose log a replica follows hear at once what has become durable there, unless the next shipment will say so in a moment. By now
    /// the commits have been let go on.</summary>
    private void TellFollowed()
    {
        for (int g = 0; g < _groups.Length; g++)
        {
            Shipment? news = null;
            foreach (var stream in _streams[g])
            {
                if (stream.IsFollowed && (news ??= TakeNews(g)) is { } told)
                {
                    stream.Heartbeat(told);
                }
            }

            news?.Release();
        }
    }

    private Shipment? TakeNews(int g)
    {
        lock (_gate)
        {
            // While commits overlap, some shipment is nearly always on its way, and its answer may be a whole round trip off.
            bool followsSoon = _rounds.Overlaps ? _groups[g].HasGathered : _groups[g].NextSequence != _quorumSequence[g];
            if (_quorum.GroupVdl(g) <= _told[g] || followsSoon)
            {
                return null;
            }

            _told[g] = _quorum.Vdl;
            return MakeBeatLocked(g, clock: 0);
        }
    }

    private Shipment MakeBeatLocked(int g, ulong clock)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(LogStream.BatchHeaderLength);
        LogStream.WriteBatchHeader(buffer, _quorum.Vdl, _quorum.GroupVdl(g), _gcHorizon, clock, 0);
        return new Shipment(buffer, LogStream.BatchHeaderLength);
    }

    /// <summary>No page request is under way for so long: what the lowest read point was that long ago nobody needs any more.</summary>
    private void MoveHorizonLocked(long now)
    {
        int age = _streams.Any(g => g.Any(s => s.IsConnected && s.IsLow)) ? HorizonAgeMs / LowPart : HorizonAgeMs;
        if (_horizons.Count == 0 || now - _horizons.Last().At > age / HorizonSteps)
        {
            _horizons.Enqueue((now, LowestReadPointLocked()));
        }

        while (_horizons.Count > 0 && now - _horizons.Peek().At > age)
        {
            _gcHorizon = _horizons.Dequeue().Lsn;
        }
    }

    /// <summary>Versions are kept for the group that is read furthest back: horizon and read points are both the volume's, in every group.</summary>
    private ulong LowestReadPointLocked() => _pagePoints.Min(p => p.At);
}
