using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Branches.Members;

/// <summary>
/// Gossips about all branches of one protection group in one call per peer. It joins the branches that were never opened, and finds
/// those that must be opened to join or to catch up.
/// </summary>
/// <param name="afterRound">Called after each round.</param>
internal sealed class BranchSync(SegmentContext context, GroupBranches group, BranchCatalog catalog, PeerSet peers, Action afterRound)
{
    /// <summary>The pause between rounds as a multiple of the root's gossip interval, and a further factor while idle.</summary>
    private const int Slowdown = 5, IdleSlowdown = 20;
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1.5);
    private readonly WakeUp _wanted = new(context.Time);

    /// <summary>Call it when the root's membership or the catalog has changed.</summary>
    public void Wake() => _wanted.Set();

    /// <summary>Runs until cancelled. Without branches it does nothing.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var usual = context.Options.Node.GossipEvery * Slowdown;
        var retry = FirstRetry;
        long? polledAt = null;
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                bool isDue = polledAt is not { } at || context.Time.GetElapsedTime(at) >= usual / 2;
                bool isJoining = catalog.Entries.Any(e => group.VoiceIn(e).MayJoin);
                if (isDue || isJoining)
                {
                    bool askAll = isJoining || polledAt is null;
                    polledAt = group.Root.Members.Seat.Votes ? context.Time.GetTimestamp() : null;
                    isJoining = await RoundAsync(askAll, cancellation).ConfigureAwait(false);
                }

                var pause = isJoining ? retry : usual * (0.75 + (context.Random.NextDouble() / 2));
                var longerRetry = retry * 2 < LongestRetry ? retry * 2 : LongestRetry;
                retry = isJoining ? longerRetry : FirstRetry;
                var whileIdle = isJoining ? pause : pause * IdleSlowdown;
                await (catalog.Entries.Count == 0 && group.Root.Members.Standings is null
                    ? _wanted.WaitAsync(Timeout.InfiniteTimeSpan, cancellation)
                    : context.Budget.WaitAsync(_wanted, pause, whileIdle, cancellation)).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                context.BackgroundFailed(e.Message);
                await Pause.ForAsync(LongestRetry, context.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Why the root must keep a shard for a branch that reads through to it; null: it need not.</summary>
    public async Task<string?> WhyKeepAsync(Partitions shard, CancellationToken cancellation)
    {
        var mine = catalog.Entries.Select(e => (e.Name, e.Volume, State: group.StateOf(e.Volume))).ToList();
        var request = new BranchStatesRequest { Segment = peers.Id(context.Group), Unjoined = { mine.Select(b => b.Volume) } };
        foreach (var holder in mine.Count == 0 ? [] : peers.AssignedAll(group.Root.Members.Configuration, shard).ToList())
        {
            var reply = await AskAsync(holder, request, cancellation).ConfigureAwait(false);
            var (opened, untouched) = (reply?.Opened.ToLookup(s => s.Volume), reply?.Untouched.ToHashSet());
            foreach (var (name, volume, state) in mine)
            {
                bool isCovered = opened?[volume].Any(theirs => theirs.Covers(state, shard)) == true
                    || (state.TruncationEpoch == 0 && untouched?.Contains(volume) == true);
                if (!state.Sound || !isCovered)
                {
                    return $"keeps {shard} while storage-{holder.Index} is not known to have all of branch '{name}'";
                }
            }
        }

        return null;
    }

    /// <returns>True while there are branches left to join.</returns>
    private async Task<bool> RoundAsync(bool askAll, CancellationToken cancellation)
    {
        group.LookAtFolders();
        var entries = catalog.Entries;
        if (entries.Count > 0 && peers.All.Count > 0 && group.Root.Members.Seat is { Votes: true, Quarantine: "" })
        {
            // Read the quorum first, so that it is not newer than the generation that allows the branches to join.
            var quorum = group.Root.Members.Quorum;
            var unjoined = entries.Where(e => group.VoiceIn(e) is { MayJoin: true } voice && voice.Root.Generation == quorum.Generation);
            var request = new BranchStatesRequest { Segment = peers.Id(context.Group), Unjoined = { unjoined.Select(e => e.Volume) } };
            var asked = askAll || request.Unjoined.Count > 0 ? peers.All : [peers.All[context.Random.Next(peers.All.Count)]];
            var answers = await Task.WhenAll(asked.Select(p => AskAsync(p, request, cancellation))).ConfigureAwait(false);
            List<BranchStatesReply> replies = [.. answers.OfType<BranchStatesReply>()];
            Join(request.Unjoined, quorum, replies);
            Compare(entries, replies);
        }

        afterRound();
        return entries.Any(e => group.VoiceIn(e).MayJoin);
    }

    /// <summary>
    /// A blocking set that has never opened a branch shows that no quorum has formed in it under an older generation. Any other branch
    /// is opened to join, but only when that can succeed, because asking opens it on the peers too.
    /// </summary>
    private void Join(IEnumerable<string> unjoined, Quorum quorum, List<BranchStatesReply> replies)
    {
        var untouched = replies.SelectMany(r => r.Untouched.Select(id => (Volume: id, r.Vote))).ToLookup(v => v.Volume, v => v.Vote);
        var opened = replies.SelectMany(r => r.Opened.Select(state => (state.Volume, r.Vote))).ToLookup(v => v.Volume, v => v.Vote);
        var unused = new List<string>();
        foreach (string volume in unjoined)
        {
            if (quorum.IsMet(QuorumKind.Blocking, untouched[volume]))
            {
                unused.Add(volume);
            }
            else if (quorum.IsMet(QuorumKind.Blocking, untouched[volume].Concat(opened[volume])))
            {
                group.MarkBehind(volume, lacksLog: true);
            }
        }

        if (unused.Count > 0)
        {
            group.Join(unused, quorum.Generation);
            context.Logger.JoinedUnopened(context.Group, unused.Count);
        }
    }

    private void Compare(IReadOnlyList<BranchEntry> entries, List<BranchStatesReply> replies)
    {
        var theirs = replies.SelectMany(r => r.Opened).Where(s => s.Sound).ToLookup(s => s.Volume);
        foreach (var entry in entries.Where(e => theirs.Contains(e.Volume) && group.VoiceIn(e).Votes))
        {
            var mine = group.StateOf(entry.Volume);
            bool lacksLog = theirs[entry.Volume].Any(mine.IsBehind);
            if (lacksLog || theirs[entry.Volume].Any(peer => peer.Pins != mine.Pins))
            {
                group.MarkBehind(entry.Volume, lacksLog);
            }
        }
    }

    private static async Task<BranchStatesReply?> AskAsync(Peer peer, BranchStatesRequest request, CancellationToken cancellation)
    {
        try
        {
            return await peer.Client.GetBranchStatesAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation)
                .ConfigureAwait(false);
        }
        catch (RpcException)
        {
            peer.Failed();
            return null;
        }
    }
}
