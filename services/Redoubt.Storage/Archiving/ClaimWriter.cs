using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Archiving;

/// <summary>Keeps an <see cref="ArchiveClaim"/> of the present epoch in an archive that was proved to be this copy's own.</summary>
/// <remarks>Only the WAL archiver changes it; any thread may read it.</remarks>
internal sealed class ClaimWriter(SegmentContext context, SegmentLedger ledger, VolumeArchive archive)
{
    /// <summary>A copy that has not heard of the newest claim proves the WAL before it by an older one.</summary>
    private const int Kept = 4;
    private volatile ArchiveClaim? _own;
    private HistoryToken? _unstored;
    private ulong _reach;

    public ArchiveClaim? Own => _own;

    /// <summary>Claims the archive after a proof, unless another copy has done so for this epoch.</summary>
    /// <param name="epoch">The epoch of the newest truncation before the proof.</param>
    /// <param name="reach">The highest volume LSN in the archive, of all groups.</param>
    /// <returns>False: another writer has come between, and the proof is made again.</returns>
    public async Task<bool> TryBeginAsync(ulong epoch, HistoryProof own, ulong reach, CancellationToken cancellation)
    {
        _reach = reach;
        ulong from = own.Reach > 0 ? own.Reach : ledger.Chain.Durable().GroupEnd;
        return await TryClaimAsync(own.Claims, epoch, from, own.End, cancellation).ConfigureAwait(false);
    }

    /// <summary>Claims a newer epoch, if there is one. Call it between reading the durable position and archiving up to it.</summary>
    /// <returns>False: the proof holds no longer, because the claim is lost, or a recovery has cut off WAL that the archive has.</returns>
    public async Task<bool> TryKeepAsync(LogObject last, bool isUploadDue, CancellationToken cancellation)
    {
        var history = ledger.Epochs.Truncations;
        ulong end = Math.Max(last.To, last.At);
        if (history.Limit(_own!.Epoch) < Math.Max(end, _reach))
        {
            return false;
        }

        if (history.LastEpoch == _own.Epoch)
        {
            return !isUploadDue || !await IsLostAsync(cancellation).ConfigureAwait(false);
        }

        // A cluster that runs from a copy of these disks has had the same claim so far, and may have archived more WAL under it.
        var listed = await ListAsync(cancellation).ConfigureAwait(false);
        return Uncontested(listed)?.Sequence >= _own.Sequence && await EndsAtAsync(last.To, cancellation).ConfigureAwait(false)
            && await TryClaimAsync(listed, history.LastEpoch, end, last.To, cancellation).ConfigureAwait(false);
    }

    /// <summary>True when another history has claimed the archive, or the URL leads to other objects than were proved.</summary>
    public async Task<bool> IsLostAsync(CancellationToken cancellation)
    {
        var own = _own!;
        try
        {
            if (await own.IsInForceAsync(archive, cancellation).ConfigureAwait(false))
            {
                return false;
            }
        }
        catch (ObjectStoreException)
        {
            // The claim is in a cold tier, which a fenced one has left; or the store fails, which the next upload reports.
            return false;
        }

        return Uncontested(await ListAsync(cancellation).ConfigureAwait(false)) is not { } newest || newest.Sequence < own.Sequence;
    }

    /// <summary>True while the archive's newest claim is one of this history.</summary>
    public async Task<bool> HoldsAsync(CancellationToken cancellation) =>
        Uncontested(await ListAsync(cancellation).ConfigureAwait(false)) is not null;

    private Task<List<ArchiveClaim>> ListAsync(CancellationToken cancellation) =>
        ArchiveClaim.ListAsync(archive, context.Group, cancellation);

    private async Task<bool> EndsAtAsync(ulong logEnd, CancellationToken cancellation) =>
        !await archive.LogAsync(context.Group, logEnd + 1, cancellation).AnyAsync(cancellation).ConfigureAwait(false);

    private ArchiveClaim? Uncontested(List<ArchiveClaim> claims) => claims is [.., var newest]
        && claims.TrueForAll(claim => claim.Sequence < newest.Sequence || HistoryProof.Knows(ledger, claim)) ? newest : null;

    private async Task<bool> TryClaimAsync(List<ArchiveClaim> listed, ulong epoch, ulong from, ulong logEnd, CancellationToken cancellation)
    {
        if (Uncontested(listed) is { } present && present.Epoch == epoch)
        {
            _own = present;
            return true;
        }

        var token = ledger.Archive.Tokens.Cast<HistoryToken?>().Append(_unstored)
            .FirstOrDefault(t => t?.Epoch == epoch && !t.Value.IsRefusal)
            ?? new HistoryToken(epoch, (ulong)context.Random.NextInt64());
        var claim = new ArchiveClaim(context.Group, (listed.LastOrDefault()?.Sequence ?? 0) + 1, epoch, token.Value, from);

        // The fence comes before the claim, so that no crash leaves a newer claim that the last writer does not look for.
        foreach (var before in listed.Where(other => other.Sequence == claim.Sequence - 1))
        {
            await before.FenceAsync(archive, cancellation).ConfigureAwait(false);
        }

        // The store comes first, so that an outage of many epochs pushes out no token. A claim without WAL after it proves nothing wrong.
        _unstored = token;
        await claim.WriteAsync(archive, cancellation).ConfigureAwait(false);
        ledger.Archive.KeepTokens([token]);
        if (!await HoldsAsync(cancellation).ConfigureAwait(false) || !await EndsAtAsync(logEnd, cancellation).ConfigureAwait(false))
        {
            return false;
        }

        _own = claim;
        try
        {
            foreach (var old in listed.SkipLast(Kept - 1))
            {
                await archive.DeleteAsync(old.Name, cancellation).ConfigureAwait(false);
            }
        }
        catch (ObjectStoreException)
        {
            // The credentials may not allow deletions, and older claims do no harm.
        }

        return true;
    }
}
