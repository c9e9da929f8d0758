using System.Diagnostics;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>
/// Asks a route's primary for floors. A floor is the LSN that a replica must have replayed before it answers a read. One query runs at a
/// time, and serves all reads that came before it. On the loop only.
/// </summary>
internal sealed class Floors(EventLoop loop, Route route, GatewayMetrics metrics)
{
    private const int TimeoutMs = 200;
    private const int PauseAfterFailureMs = 200;
    private const int MaxAgeMs = 1000;

    private List<Action<ulong>> _waiting = [];
    private (ulong Lsn, long AskedAt, AgentLink? Link) _recent;
    private (long Time, long ReceivedAt) _clock;
    private long _pausedUntil;
    private bool _isAsking;

    public Visibility Visibility { get; } = new(loop, route);

    /// <summary>The primary's clock at the last floor, plus the time since that floor arrived; 0 before the first floor.</summary>
    public long PrimaryTime => _clock.Time == 0 ? 0 : _clock.Time + (long)Stopwatch.GetElapsedTime(_clock.ReceivedAt).TotalMicroseconds;

    /// <summary>A floor that was asked for within the last second, and not just now, so that replicas have it; 0 without one.</summary>
    public ulong Recent => loop.Now - _recent.AskedAt < MaxAgeMs && _recent.Link == route.Primary?.Link ? _recent.Lsn : 0;

    /// <summary>Whether floors can be asked for. It is false for a while after a query has failed.</summary>
    public bool AreAvailable => route.IsReady && loop.Now >= _pausedUntil;

    /// <summary>Calls back later with a floor that is asked for after this call, or with 0. The callback must not throw.</summary>
    public void Ask(Action<ulong> answer)
    {
        _waiting.Add(answer);
        if (!_isAsking)
        {
            _isAsking = true;
            loop.Post(() => _ = AskAsync());
        }
    }

    private async Task AskAsync()
    {
        while (_waiting is { Count: > 0 } batch)
        {
            _waiting = [];
            long askedAt = loop.Now, began = Stopwatch.GetTimestamp();
            var link = AreAvailable ? route.Primary?.Link : null;
            var reply = link is null ? null : await link.AskFloorAsync(isForVisible: false, TimeSpan.FromMilliseconds(TimeoutMs));
            ulong floor = 0;
            if (reply is { Time: not 0 })
            {
                Visibility.Note(link!, reply);
                _clock = (reply.Time, Stopwatch.GetTimestamp());
                floor = Visibility.IsStalled && reply.Visible < reply.Lsn ? 0 : reply.Lsn;
            }

            if (floor != 0)
            {
                metrics.FloorSeconds.Observe(Stopwatch.GetElapsedTime(began).TotalSeconds);
                _recent = Recent == 0 || askedAt - _recent.AskedAt >= MaxAgeMs / 2 ? (floor, askedAt, link) : _recent;
            }
            else if (link is not null)
            {
                _pausedUntil = loop.Now + PauseAfterFailureMs;
            }

            batch.ForEach(answer => answer(floor));
        }

        _isAsking = false;
    }
}
