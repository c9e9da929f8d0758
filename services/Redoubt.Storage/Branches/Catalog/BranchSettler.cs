using Redoubt.Protocol;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>
/// Decides an entry whose request has not finished, by a ballot of single-decree Paxos (docs/decisions/0154). The entry is kept if a
/// write quorum may have voted for that already, and given up otherwise. Thread-safe.
/// </summary>
/// <param name="context">The context of the root's group 0.</param>
internal sealed class BranchSettler(SegmentContext context, BranchCatalog catalog, CatalogQuorum quorum)
{
    private const int Ballots = 8;

    /// <summary>The low bits of a ballot's number are random, so that no two ballots have the same.</summary>
    private const int RandomBits = 40;

    /// <summary>Doubles with each ballot, so that processes which settle the same entry let one of them finish.</summary>
    private const int FirstBackoffMs = 30;

    /// <summary>Returns when the entry is confirmed or hidden. If this call decides it, a write quorum has stored the decision.</summary>
    /// <returns>True when it is a branch that users see.</returns>
    /// <exception cref="SnapshotException">Too few copies answer: the outcome is still open.</exception>
    public async Task<bool> SettleAsync(string volume, CancellationToken cancellation)
    {
        if (catalog.View.PinOf(volume) is not { Branch.IsUndecided: true } pin)
        {
            return IsVisible(volume);
        }

        for (int attempt = 1; await TryDecideAsync(volume, cancellation).ConfigureAwait(false) is { } problem; attempt++)
        {
            if (attempt == Ballots)
            {
                throw new SnapshotException(
                    Refusal.NoQuorum, $"too few copies agree on branch '{CatalogView.NameOf(pin)}' ({problem}); try again");
            }

            var backoff = TimeSpan.FromMilliseconds(context.Random.Next(1, FirstBackoffMs << (attempt - 1)));
            await Pause.ForAsync(backoff, context.Time, cancellation).ConfigureAwait(false);
        }

        return IsVisible(volume);
    }

    /// <summary>Settles entries, the latest first: a copy keeps no entry while a later one of its name is undecided.</summary>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    public async Task SettleAsync(IEnumerable<SnapshotPin> pins, CancellationToken cancellation)
    {
        foreach (var pin in pins.OrderByDescending(p => p.Branch!.Serial).ToArray())
        {
            await SettleAsync(pin.Id, cancellation).ConfigureAwait(false);
        }
    }

    private bool IsVisible(string volume) => catalog.View.PinOf(volume) is { Branch.IsVisible: true };

    /// <returns>Why this ballot has failed; null: the entry is decided.</returns>
    private async Task<string?> TryDecideAsync(string volume, CancellationToken cancellation)
    {
        var pin = catalog.View.PinOf(volume)!;
        string what = $"branch '{CatalogView.NameOf(pin)}' is being settled";
        ulong round = (pin.Branch!.Ballot.Promised >> RandomBits) + 1;
        ulong number = (round << RandomBits) | (ulong)context.Random.NextInt64(1L << RandomBits);

        // The answers to the promise are merged into this process's catalog, which then has the verdict of the highest ballot.
        var promise = pin with { Branch = pin.Branch with { Ballot = pin.Branch.Ballot with { Promised = number } } };
        await quorum.WriteAsync([promise, .. Later(pin)], what, cancellation).ConfigureAwait(false);
        pin = catalog.View.PinOf(volume)!;
        if (!pin.Branch!.IsUndecided)
        {
            await quorum.WriteAsync([pin], what, cancellation).ConfigureAwait(false);
            return null;
        }

        bool keeps = pin.Branch.MayBeKept;
        if (keeps)
        {
            await SettleAsync(Later(pin), cancellation).ConfigureAwait(false);
        }

        var ballot = BranchBallot.For(number, keeps ? BranchVerdict.Keep : BranchVerdict.GiveUp);
        var vote = pin.Branch with { Ballot = ballot, IsAbandoned = !keeps };
        var votes = await quorum.VoteAsync(pin with { Branch = vote }, 0, cancellation).ConfigureAwait(false);
        if (!votes.IsQuorum)
        {
            return votes.Problem ?? "some have not joined yet";
        }

        var decided = keeps ? pin.Branch with { Stage = BranchStage.Confirmed } : pin.Branch with { IsHidden = true };
        await quorum.WriteAsync([pin with { Branch = decided }], what, cancellation).ConfigureAwait(false);
        context.Logger.BranchSettled(CatalogView.NameOf(pin), volume, keeps ? "made" : "given up");
        return null;
    }

    private IEnumerable<SnapshotPin> Later(SnapshotPin pin) =>
        catalog.View.Index.Named(pin.Name).Where(p => p.Branch is { IsEntry: true } && BranchVotes.Outranks(p, pin));
}
