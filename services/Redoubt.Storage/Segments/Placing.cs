using Grpc.Core;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>How a disk becomes the holder of its copy's place: after one that is lost, or instead of one whose process may live still (docs/decisions/0042).</summary>
internal sealed class Placing(SegmentContext context, SegmentLedger ledger, PeerSet peers)
{
    private const ulong MaxBehind = 16 << 20;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Another process holds the copy, as this one was told or the others say: it only copies until it takes the place.</summary>
    public bool IsSuccessor { get; private set; } = context.Options.IsSuccessor;

    /// <summary>What another copy says of members.</summary>
    public void Learn(TellMembersRequest request)
    {
        if (!request.StandsIn || request.Members.All(m => peers.AddressOf((int)m.Copy) == m.Address))
        {
            ledger.Learn(request.Members);
            peers.Follow(request.Members);
        }
    }

    /// <summary>An empty disk follows one that is lost, unless the copy is known to be elsewhere.</summary>
    public async Task StandInAsync(CancellationToken cancellation)
    {
        var candidate = ledger.Candidate(takesOver: false);
        var (knowing, refusing) = await TellAsync(candidate, standsIn: true, cancellation).ConfigureAwait(false);
        if (knowing > 0)
        {
            ledger.Learn([candidate]);
        }

        IsSuccessor = knowing == 0 && refusing > 0;
    }

    /// <summary>Asked of all groups before the first takes its place: from then on the others call this process for every group.</summary>
    /// <exception cref="SegmentNotReadyException">This group is still being copied.</exception>
    public void RequireCopied()
    {
        if (!ledger.HasCopied)
        {
            throw ledger.DoesNotCount();
        }
    }

    /// <summary>Tells the others, so many that whoever counts copies hears of it. Until the first of them has heard of it nothing has changed.</summary>
    /// <exception cref="SegmentNotReadyException">This copy has not copied everything yet, or too few others answer.</exception>
    public async Task TakePlaceAsync(CancellationToken cancellation)
    {
        ulong end = 0;
        foreach (var (_, state) in await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false))
        {
            ledger.Learn(state.Members);
            end = Math.Max(end, state.Scl);
        }

        if (!ledger.HasCopied || end > ledger.Scl + MaxBehind)
        {
            throw new SegmentNotReadyException(
                NotReadyReason.Joining, $"{context.Name} is complete to {new Lsn(ledger.Scl)}, the group's log reaches {new Lsn(end)}: wait until it has copied everything");
        }

        var candidate = ledger.Candidate(takesOver: true);
        var (heard, _) = await TellAsync(candidate, standsIn: false, cancellation).ConfigureAwait(false);
        int needed = ledger.MustKnow;
        if (heard < needed)
        {
            throw new SegmentNotReadyException(
                NotReadyReason.Joining, $"{heard} of the other copies know that {context.Name} is at {candidate.Address}, {needed} have to: start the others, and ask again");
        }

        ledger.Learn([candidate]);
    }

    /// <summary>Some copy has heard that this disk holds the place, and others have not: whoever asked for that may be gone, and who heard it too.</summary>
    public async Task TellAgainAsync(CancellationToken cancellation)
    {
        if (ledger.MyPlace is not null && ledger.HoldsPlace)
        {
            await TellAsync(ledger.Candidate(takesOver: false), standsIn: false, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<(int Knowing, int Refusing)> TellAsync(Member candidate, bool standsIn, CancellationToken cancellation)
    {
        var request = new TellMembersRequest { Segment = peers.Id(context.Group), StandsIn = standsIn };
        request.Members.Add(candidate);
        var answers = await Task.WhenAll(peers.All.Select(p => TellAsync(p, request, cancellation))).ConfigureAwait(false);
        return (answers.Count(a => a == true), answers.Count(a => a == false));
    }

    private async Task<bool?> TellAsync(Peer peer, TellMembersRequest request, CancellationToken cancellation)
    {
        try
        {
            var state = await peer.Client.TellMembersAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation).ConfigureAwait(false);
            return state.Members.Any(m => PlaceHolder.Of(m) == PlaceHolder.Of(request.Members[0]));
        }
        catch (RpcException e)
        {
            context.Logger.PeerFailed(context.Group, peer.Name, e.Status.Detail);
            return null;
        }
    }
}
