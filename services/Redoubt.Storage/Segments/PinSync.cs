using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Tells the other copies of pins and learns theirs. A copy collects below a point only after so many others have answered, since it wanted to, that no
/// write quorum is without one of them: a pin that was promised is known to one, and none takes a new one below the point.
/// </summary>
internal sealed class PinSync(SegmentContext context, SegmentLedger ledger, PeerSet peers)
{
    private static readonly TimeSpan Usually = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WhileIdle = TimeSpan.FromHours(1);
    private static readonly TimeSpan WhenNew = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>Goes on until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        // A call opens a branch on the other copies: rounds by the clock would keep all of them open.
        bool isBranch = context.Seat is not null, first = !isBranch;
        while (peers.All.Count > 0 && !cancellation.IsCancellationRequested)
        {
            try
            {
                var pause = first ? TimeSpan.Zero : ledger.Members.HasJoined ? Usually * (0.75 + (context.Random.NextDouble() / 2)) : WhenNew;
                await (isBranch && ledger.Members.HasJoined
                    ? ledger.PinsWanted.WaitAsync(Timeout.InfiniteTimeSpan, cancellation)
                    : context.Budget.WaitAsync(ledger.PinsWanted, pause, WhileIdle + pause, cancellation)).ConfigureAwait(false);
                first = false;
                await SyncAsync(cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                context.BackgroundFailed(e.Message);
                await Pause.ForAsync(WhenNew, context.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>One round.</summary>
    public async Task SyncAsync(CancellationToken cancellation)
    {
        var quorum = ledger.Members.Quorum;
        var mine = ledger.Members.Vote;
        ulong horizon = ledger.Horizon.HorizonAsked;
        ledger.Pins.Merge([], horizon);
        var before = ledger.PinIndex;
        var request = new SyncPinsRequest { Segment = peers.Id(context.Group), Horizon = horizon, Digest = before.Digest.Bytes };

        // A copy with a wrong clock, or without the setting, must not shorten the history window of the others.
        request.HorizonCanWait = horizon > 0 && context.Space.Room.State < DiskState.Low && context.Window?.Limit is null;
        var answers = await Task.WhenAll(peers.All.Select(p => AskAsync(p, request, cancellation))).ConfigureAwait(false);
        int count = 0;
        var theirs = new List<SnapshotPin>();
        foreach (var answer in answers)
        {
            if (answer is not null)
            {
                theirs.AddRange(answer.Pins.Select(SnapshotPin.Of));
                count += answer.Joined ? 1 : 0;
            }
        }

        ledger.Pins.Merge(theirs);
        bool isBlocking = quorum.IsMet(QuorumKind.Blocking, answers.Select(a => a?.Vote).Append(mine));
        if (mine is null)
        {
            if (isBlocking)
            {
                ledger.Joins.LearnedPins(quorum.Generation);
            }
        }
        else if (horizon > 0 && isBlocking)
        {
            ulong withheld = answers.Select(a => a?.HorizonWithheld ?? 0).Append(0UL).Order().First(
                most => quorum.IsMet(QuorumKind.Blocking, answers.Select(a => a?.HorizonWithheld <= most ? a?.Vote : null).Append(mine)));
            ledger.Horizon.GrantHorizon(horizon - Math.Min(horizon, withheld));
        }

        if (mine is not null && count == peers.All.Count)
        {
            // What a copy has left out of its answer is as it was here.
            ledger.Pins.ForgetDeleted([.. theirs, .. before.All]);
        }

        await Task.WhenAll(peers.All.Zip(answers, (peer, answer) => TellAsync(peer, before, answer, cancellation))).ConfigureAwait(false);
    }

    /// <summary>Sends a copy what its answer shows that it lacks.</summary>
    private Task TellAsync(Peer peer, PinIndex asked, SyncPinsReply? answer, CancellationToken cancellation)
    {
        if (answer is null)
        {
            return Task.CompletedTask;
        }

        var index = ledger.PinIndex;
        var told = answer.Pins.Select(p => PinDigest.Of(SnapshotPin.Of(p))).ToHashSet();
        var lacking = asked.Differing(answer.Digest)
            .Concat(answer.Pins.Select(p => index.Find(p.Id)).OfType<SnapshotPin>())
            .Select(p => index.Find(p.Id) ?? p)
            .DistinctBy(p => p.Id)
            .Where(p => !told.Contains(PinDigest.Of(p)));
        var request = new SyncPinsRequest
        {
            Segment = peers.Id(context.Group),
            Digest = index.Digest.Bytes,
            Pins = { lacking.Select(p => p.ToMessage()) },
        };
        return request.Pins.Count == 0 ? Task.CompletedTask : AskAsync(peer, request, cancellation);
    }

    private async Task<SyncPinsReply?> AskAsync(Peer peer, SyncPinsRequest request, CancellationToken cancellation)
    {
        try
        {
            return await peer.Snapshots.SyncPinsAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation).ConfigureAwait(false);
        }
        catch (RpcException e)
        {
            context.Logger.PeerFailed(context.Group, peer.Name, e.Reason());
            return null;
        }
    }
}
