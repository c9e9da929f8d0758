using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>How a copy comes to count in quorums.</summary>
internal sealed class Joining(SegmentContext context, SegmentLedger ledger, PeerSet peers, Placing placing)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <exception cref="SegmentNotReadyException">This copy does not count, not even soon.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(Patience, context.Time);
        using var caller = cancellation.UnsafeRegister(static p => ((CancellationTokenSource)p!).Cancel(), patience);
        while (!await TryAsync(patience.Token).ConfigureAwait(false) || !ledger.Counts)
        {
            try
            {
                await Pause.ForAsync(TimeSpan.FromMilliseconds(50), context.Time, patience.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw ledger.DoesNotCount();
            }
        }
    }

    /// <summary>
    /// A copy without memory may follow one whose disk was lost, and that one may have promised epochs and acknowledged log. So it
    /// counts in no quorum until it has learned from so many joined copies that any write quorum of the past is among them, and has
    /// all log that they have, beyond gaps too: once one is filled, the writer may acknowledge that log together with what the lost disk acknowledged. Only where nobody has anything, and everybody says so, the volume is new.
    /// </summary>
    public async Task<bool> TryAsync(CancellationToken cancellation)
    {
        if (ledger.IsJoined() is { } joins)
        {
            return joins;
        }

        var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        states.ForEach(s => ledger.Learn(s.State.Members));

        // Who does not know yet that this disk holds the place may still acknowledge log together with the one before.
        var knowing = states.Where(s => ledger.MyPlace is not { } mine || s.State.Members.Any(m => PlaceHolder.Of(m) == mine)).ToArray();
        var joined = knowing.Where(s => s.State.Joined && ledger.IsMember(s.Peer.Index, s.State)).ToArray();
        var shape = context.Options.Shape;
        bool enough = joined.Length >= shape.Copies - shape.WriteQuorum + 1 && joined.Length > 0 && (ledger.MyPlace is null || knowing.Length >= ledger.MustKnow);
        ulong origin = ledger.Origin;
        bool isNew = !context.Options.IsSuccessor && ledger.MyPlace is null && states.Count == shape.Copies - 1 && states.All(s => s.State.Scl == origin && s.State.Applied == origin);
        if (!enough && !isNew)
        {
            if (knowing.Length < states.Count)
            {
                await placing.TellAgainAsync(cancellation).ConfigureAwait(false);
            }

            return false;
        }

        if (enough && !isNew && ledger.IsNewcomer && !placing.IsSuccessor)
        {
            await placing.StandInAsync(cancellation).ConfigureAwait(false);

            // At once: what has to be caught up with is known while the others are there, and they may not stay.
            return !ledger.IsNewcomer && await TryAsync(cancellation).ConfigureAwait(false);
        }

        foreach (var (peer, state) in joined.OrderByDescending(s => s.State.Truncations.Count == 0 ? 0 : s.State.Truncations[^1].Epoch).Take(1))
        {
            ledger.Learn(state.Truncations, peer.Name);
        }

        if (enough && joined.All(s => s.State.Pins == 0))
        {
            ledger.LearnedPins();
        }

        ulong epoch = states.Count == 0 ? 0 : states.Max(s => s.State.Epoch);
        if (!enough)
        {
            ledger.BeginVolume(epoch);
            return true;
        }

        return ledger.Join(epoch, [.. joined.Select(s => (s.State.Held, s.State.Truncations.Count == 0 ? 0 : s.State.Truncations[^1].Epoch))]);
    }
}
