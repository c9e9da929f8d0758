using System.Diagnostics;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>Asks a route's primary for floors: one question at a time, for all reads that came before it. On the loop only.</summary>
internal sealed class Floors(EventLoop loop, Route route, GatewayMetrics metrics)
{
    private const int TimeoutMs = 200;
    private const int PauseAfterFailureMs = 200;
    private const int MaxAgeMs = 1000;

    private List<Action<ulong>> _waiting = [];
    private (ulong Lsn, long AskedAt, AgentLink? Link) _recent;
    private long _pausedUntil;
    private bool _isAsking;

    /// <summary>A floor that was asked for within the last second, and not just now, so that replicas have it; 0 without one.</summary>
    public ulong Recent => loop.Now - _recent.AskedAt < MaxAgeMs && _recent.Link == route.Primary?.Link ? _recent.Lsn : 0;

    /// <summary>False for a while after the primary has given none.</summary>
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
            ulong floor = link is null ? 0 : await link.AskFloorAsync(TimeSpan.FromMilliseconds(TimeoutMs));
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
