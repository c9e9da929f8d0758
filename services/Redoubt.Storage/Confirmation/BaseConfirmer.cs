using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Confirmation;

/// <summary>Finds holders that confirm a base backup before it is published (docs/decisions/0271).</summary>
internal sealed class BaseConfirmer(SegmentContext context, SegmentLedger ledger, PeerSet peers, IHolder self)
{
    /// <returns>Why it cannot be confirmed now; null: it is confirmed.</returns>
    /// <exception cref="HolderException">A holder differs, and no other one agrees.</exception>
    /// <exception cref="Archive.ArchiveException">An object is missing or damaged.</exception>
    public async Task<string?> ConfirmAsync(WrittenBase written, ReadBack store, CancellationToken cancellation)
    {
        var candidates = await CandidatesAsync(cancellation).ConfigureAwait(false);
        string problem = "too few other holders of its pages answer";
        HolderException? difference = null;
        while (Choose(candidates, ledger.Shards.Pages.Held) is { } holders)
        {
            try
            {
                await new BaseComparison(written, store, holders).RunAsync(cancellation).ConfigureAwait(false);
                return null;
            }
            catch (HolderException e)
            {
                candidates.RemoveAll(candidate => candidate.Holder == e.Holder);
                problem = e.Message;
                if (e.Differs)
                {
                    difference = e;
                    context.Logger.BaseDiffers(context.Group, new Lsn(written.Manifest.At), e.Message);
                }
            }
            catch (ObjectStoreException e)
            {
                problem = $"it cannot be read back: {e.Message}";
                break;
            }
        }

        return difference is null ? problem : throw difference;
    }

    /// <summary>Chooses one holder of each partition, and two where the writer lacks it, as one of them may have sent the pages.</summary>
    /// <returns>Null: there are too few.</returns>
    internal static List<(IHolder, Partitions)>? Choose(List<(IHolder Holder, Partitions Held)> candidates, Partitions own)
    {
        var chosen = new List<(IHolder, Partitions)>();
        var (wanted, wantedTwice) = (Partitions.All, Partitions.All - own);
        foreach (var (holder, held) in candidates)
        {
            if (held.Overlaps(wanted))
            {
                chosen.Add((holder, held & wanted));
                (wanted, wantedTwice) = ((wanted - held) | wantedTwice, wantedTwice - held);
            }
        }

        return wanted == Partitions.None ? chosen : null;
    }

    private async Task<List<(IHolder Holder, Partitions Held)>> CandidatesAsync(CancellationToken cancellation)
    {
        if (peers.All.Count == 0)
        {
            return [(self, Partitions.All)];
        }

        var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        return
        [
            .. states.Where(other => other.State.Joined).OrderBy(other => other.State.Hydrating)
                .Select(other => (new PeerHolder(other.Peer, peers.Id(context.Group), context.Time), other.State.Pages())),
        ];
    }
}
