using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Archiving;

/// <summary>Keeps an <see cref="ArchiveClaim"/> of the present epoch in an archive that was proved to be this copy's own.</summary>
/// <remarks>The log's archiver changes it; any thread may ask.</remarks>
internal sealed class ClaimWriter(SegmentContext context, SegmentLedger ledger, VolumeArchive archive)
{
    /// <summary>A copy that has not heard of the newest claim proves the WAL before it by an older one.</summary>
    private const int Kept = 4;
    private List<ArchiveClaim> _listed = [];
    private volatile ArchiveClaim? _own;
    private HistoryToken? _unstored;
    private ulong _reach;

    /// <summary>Claims the archive after a proof, unless another copy has done so for this epoch.</summary>
    /// <param name="epoch">Of the newest truncation before the proof.</param>
    /// <param name="own">The proof of this group.</param>
    /// <param name="reach">The highest volume LSN in the archive, of all groups.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task BeginAsync(ulong epoch, HistoryProof own, ulong reach, CancellationToken cancellation)
    {
        (_listed, _reach) = (own.Claims, reach);
        if (Uncontested(_listed) is { } claim && claim.Epoch == epoch)
        {
            _own = claim;
            return;
        }

        await WriteAsync(epoch, own.Reach > 0 ? own.Reach : ledger.Durable().GroupEnd, cancellation).ConfigureAwait(false);
    }

    /// <summary>Claims a newer epoch, if there is one. It comes after the durable position is read, and before that is archived.</summary>
    /// <returns>False: the proof holds no longer, because the claim is gone, or a recovery has cut off WAL that the archive has.</returns>
    public async Task<bool> TryKeepAsync(LogObject last, bool isUploadDue, CancellationToken cancellation)
    {
        var history = ledger.Truncations;
        ulong end = Math.Max(last.To, last.At);
        bool isNewer = history.LastEpoch != _own!.Epoch;
        if (history.Limit(_own.Epoch) < Math.Max(end, _reach)
            || ((isUploadDue || isNewer) && await IsGoneAsync(cancellation).ConfigureAwait(false)))
        {
            return false;
        }

        if (isNewer)
        {
            await WriteAsync(history.LastEpoch, end, cancellation).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>True when the store says that it lacks the claim: the URL may lead to other objects than those that were proved.</summary>
    public async Task<bool> IsGoneAsync(CancellationToken cancellation)
    {
        try
        {
            return !await _own!.ExistsAsync(archive, cancellation).ConfigureAwait(false);
        }
        catch (ObjectStoreException)
        {
            // The claim is in a cold tier, or the store fails, which the next upload reports.
            return false;
        }
    }

    /// <summary>True while the archive's newest claim is one of this history.</summary>
    public async Task<bool> HoldsAsync(CancellationToken cancellation) =>
        Uncontested(await ArchiveClaim.ListAsync(archive, context.Group, cancellation).ConfigureAwait(false)) is not null;

    private ArchiveClaim? Uncontested(List<ArchiveClaim> claims) => claims is [.., var newest]
        && claims.TrueForAll(claim => claim.Sequence < newest.Sequence || HistoryProof.Knows(ledger, claim)) ? newest : null;

    private async Task WriteAsync(ulong epoch, ulong from, CancellationToken cancellation)
    {
        var token = ledger.Tokens.Cast<HistoryToken?>().Append(_unstored).FirstOrDefault(t => t?.Epoch == epoch && !t.Value.IsRefusal)
            ?? new HistoryToken(epoch, (ulong)context.Random.NextInt64());
        var claim = new ArchiveClaim(context.Group, (_listed.LastOrDefault()?.Sequence ?? 0) + 1, epoch, token.Value, from);

        // The store comes first, so that an outage of many epochs pushes out no token. A claim without WAL after it proves nothing wrong.
        _unstored = token;
        await claim.WriteAsync(archive, cancellation).ConfigureAwait(false);
        ledger.KeepTokens([token]);
        _own = claim;
        _listed.Add(claim);
        try
        {
            while (_listed.Count > Kept)
            {
                await archive.DeleteAsync(_listed[0].Name, cancellation).ConfigureAwait(false);
                _listed.RemoveAt(0);
            }
        }
        catch (ObjectStoreException)
        {
            // The credentials may not allow deletions, and older claims do no harm.
        }
    }
}
