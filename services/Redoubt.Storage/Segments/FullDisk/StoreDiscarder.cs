using Redoubt.Control.Status;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.FullDisk;

/// <summary>
/// Discards the page store of a copy that has fallen behind and has no space to catch up, so that a peer's store is copied in its place.
/// Such a copy never reaches the log that would free its space. It keeps its log, epochs and membership (decision 0116).
/// </summary>
internal sealed class StoreDiscarder(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers, StoreRebuild rebuild)
{
    /// <summary>The rounds of gossip without progress before the store is discarded. A compaction may be about to free space.</summary>
    private const int StalledRounds = 5;

    /// <summary>The pause while idle. It can be long, because a process that lacks space is never idle.</summary>
    private static readonly TimeSpan WhileIdle = TimeSpan.FromHours(1);

    /// <summary>
    /// Returns the peers whose page stores make this copy's redundant, or none unless they are a write quorum. Each must be strictly ahead,
    /// so that two copies never rely on each other.
    /// </summary>
    public static IReadOnlyList<SegmentState> Replacements(SegmentState own, IEnumerable<SegmentState> others, Quorum quorum)
    {
        var ahead = others.Where(s => s is { Joined: true, Hydrating: false, State: SegmentStates.Complete }
            && s.Applied > own.Applied && s.PinsHeld == s.Pins && s.PinsHeld >= own.PinsHeld).ToList();
        return quorum.Count(ahead.Select(s => s.Vote)) >= quorum.Needed(QuorumKind.Write) ? ahead : [];
    }

    /// <summary>Runs until cancelled. It has its own loop because the gossip waits in an append while the volume is full.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        ulong applied = 0;
        int rounds = 0;
        while (peers.All.Count > 0)
        {
            try
            {
                await context.Budget.PauseAsync(context.Options.Node.GossipEvery, WhileIdle, cancellation).ConfigureAwait(false);
                ulong now = ledger.Store.Applied;
                rounds = now == applied && now > 0 && LacksSpace() ? rounds + 1 : 0;
                applied = now;
                if (rounds >= StalledRounds)
                {
                    await TryDiscardAsync(cancellation).ConfigureAwait(false);
                }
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

    private bool LacksSpace() => slot.Base.Remote is null && !ledger.Members.IsQuarantined
        && (rebuild.InsufficientBytes > 0 || (context.Space.Room.State == DiskState.Full && ledger.State().State == SegmentStates.Failed));

    private async Task TryDiscardAsync(CancellationToken cancellation)
    {
        int generation = ledger.Store.Generation;
        var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        var own = ledger.State();
        var replacements = Replacements(own, states.Select(s => s.State), ledger.Members.Quorum);

        // A write quorum may include only one holder of this copy's shard, so the holders are checked too.
        var holders = new Holders(ledger.Members.Configuration, context.Options.Index, states.FindAll(s => replacements.Contains(s.State)));
        replacements = [.. replacements.Where(s => s.Pages().Covers(ledger.Shards.Assigned))];
        if (replacements.Count == 0 || !holders.CanSpare() || !holders.CanSparePins(own) || !LacksSpace())
        {
            return;
        }

        // A rebuild that keeps being retried holds most of the free space at any moment, so the space that was free before it counts.
        long free = Math.Max(context.Space.Room.Free, rebuild.InsufficientBytes);
        long bytes = slot.Bytes, replacementBytes = (long)replacements.Max(s => s.PageStoreBytes);
        if (free + bytes - replacementBytes < context.Space.FloorBytes || !ledger.Store.TryDiscardStore(generation))
        {
            return;
        }

        context.Logger.StoreDiscarded(context.Group, new Lsn(own.Applied), bytes, replacementBytes);

        // The old store is deleted only once the empty one is open, so the ballast makes room for opening that.
        context.Disk.ExpectFile(bytes: 0);
        context.Space.ReleaseForStore();
        slot.Acquire().Dispose();
    }
}
