using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>How a copy comes to count in quorums.</summary>
internal sealed class Joining(SegmentContext context, SegmentLedger ledger, PeerSet peers)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(100);

    /// <summary>Asks the members as soon as a configuration names this disk, also while a rebuild occupies the gossip; until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                await ledger.Reconfigured.WaitAsync(ledger.Members.AwaitsJoinTarget ? AskAgain : Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false);
                await TryAsync(cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                context.BackgroundFailed(e.Message);
            }
        }
    }

    /// <exception cref="SegmentNotReadyException">This copy does not count, not even soon.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(Patience, context.Time);
        using var caller = cancellation.UnsafeRegister(static p => ((CancellationTokenSource)p!).Cancel(), patience);
        while (!await TryAsync(patience.Token).ConfigureAwait(false) || !ledger.Members.Counts)
        {
            try
            {
                await Pause.ForAsync(TimeSpan.FromMilliseconds(50), context.Time, patience.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw ledger.Members.DoesNotCount();
            }
        }
    }

    /// <summary>Stores a configuration if it is newer, and calls its members from now on. A branch does neither.</summary>
    /// <exception cref="ArgumentException">It does not fit the volume.</exception>
    public void Configure(VolumeConfiguration? configuration)
    {
        ledger.Members.Configure(configuration);
        if (context.Seat is null)
        {
            peers.Follow(configuration);
        }
    }

    /// <summary>
    /// The disk that this one replaces may have promised epochs and acknowledged log. A blocking set of the members that have stored the joint configuration
    /// knows all of that, and no quorum of an older one forms any more. This disk votes once it has all log that they hold, beyond gaps too: once one is filled,
    /// the writer may acknowledge that log together with what the disk before acknowledged.
    /// </summary>
    public async Task<bool> TryAsync(CancellationToken cancellation)
    {
        if (ledger.Joins.IsJoined() is { } joins)
        {
            return joins;
        }

        var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        states.ForEach(s => ledger.Members.Configure(s.State.Configuration));
        var quorum = ledger.Members.Quorum;
        var members = states.Where(s => s.State.Joined && quorum.SeatOf(s.State.Vote).Counts).ToArray();
        if (!quorum.IsMet(QuorumKind.Blocking, members.Select(s => s.State.Vote)))
        {
            return false;
        }

        var (peer, newest) = members.MaxBy(s => LastTruncation(s.State));
        ledger.Epochs.Learn(newest.Truncations, peer.Name, newest.Vdl);
        HistoryToken.Learn(ledger, newest);
        if (members.All(s => s.State.Pins == 0))
        {
            ledger.Joins.LearnedPins(quorum.Generation);
        }

        return ledger.Joins.Join(quorum.Generation, states.Max(s => s.State.Epoch), [.. members.Select(s => (s.State.Held, LastTruncation(s.State)))])
            || ledger.Joins.IsJoined() == true;
    }

    private static ulong LastTruncation(SegmentState state) => state.Truncations.Count == 0 ? 0 : state.Truncations[^1].Epoch;
}
