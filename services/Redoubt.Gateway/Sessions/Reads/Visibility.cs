using Redoubt.Control.Gateway;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>
/// Holds a replica's answer until the primary shows the same commits. A replica may show a commit first, and the client's next statement
/// could then miss a row that it has just read. On the loop only.
/// </summary>
internal sealed class Visibility(EventLoop loop, Route route)
{
    private const int TimeoutMs = 200;
    private const int TriesWithoutPause = 3;

    private readonly List<(AgentLink Link, ulong Lsn, long Deadline, Action<bool> Answer)> _waiting = [];
    private (AgentLink? Link, ulong Lsn) _known;
    private (AgentLink? Link, ulong Lsn) _missed;
    private bool _isAsking;

    /// <summary>Whether a wait has failed, and another would, as while a commit waits for a synchronous standby.</summary>
    public bool IsStalled => _missed.Link == _known.Link && _missed.Lsn == _known.Lsn && _known.Link is not null;

    public void Note(AgentLink link, FloorAnswer answer) =>
        _known = (link, link == _known.Link ? Math.Max(_known.Lsn, answer.Visible) : answer.Visible);

    public bool Covers(AgentLink link, ulong lsn) => link == _known.Link && lsn <= _known.Lsn;

    /// <summary>Calls back later with whether that primary shows all commits up to the LSN. The callback must not throw.</summary>
    public void Await(AgentLink link, ulong lsn, Action<bool> answer)
    {
        _waiting.Add((link, lsn, loop.Now + TimeoutMs, answer));
        if (!_isAsking)
        {
            _isAsking = true;
            loop.Post(() => _ = AskAsync());
        }
    }

    private async Task AskAsync()
    {
        for (int tries = 0; _waiting.Count > 0; tries++)
        {
            await Task.Delay(tries < TriesWithoutPause ? 0 : 1);
            var link = route.Primary?.Link;
            var answer = link is null ? null : await link.AskFloorAsync(isForVisible: true, TimeSpan.FromMilliseconds(TimeoutMs));
            if (answer is not null)
            {
                Note(link!, answer);
            }

            var all = _waiting.ToArray();
            _waiting.Clear();
            foreach (var each in all)
            {
                bool isCovered = Covers(each.Link, each.Lsn);
                if (!isCovered && each.Link == link && loop.Now < each.Deadline)
                {
                    _waiting.Add(each);
                    continue;
                }

                if (!isCovered && each.Link == link && answer is not null)
                {
                    // The primary answers, but has not caught up in time.
                    _missed = _known;
                }

                tries = 0;
                each.Answer(isCovered);
            }
        }

        _isAsking = false;
    }
}
