using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Shards;

/// <summary>
/// Gets the partitions that a copy lacks, while its store goes on serving (docs/decisions/0176). A second store is copied from a peer or
/// restored from the archive. It is brought to the current store's LSN, gets the current store's pages, and then replaces it.
/// </summary>
internal sealed class Widening(
    SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers, IStoreRebuild rebuild, ArchiveRepair archive)
{
    private const int Looks = 200;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(50);
    private readonly int[] _failures = new int[context.Options.Shape.Copies];

    /// <summary>Makes one attempt, which may get only some of the missing partitions.</summary>
    public async Task RunAsync(List<(Peer Peer, SegmentState State)> states, CancellationToken cancellation)
    {
        var mine = ledger.State();
        var missing = (ledger.Shards.Assigned & (context.Parent?.Held ?? Partitions.All)) - mine.Pages();
        if (missing == Partitions.None || ledger.Status.Need() == PeerNeed.Pages || !slot.IsWhole
            || mine.Applied < SegmentCore.FirstRecordLsn || !ledger.Shards.RebuildFolder.Wait(0, cancellation))
        {
            return;
        }

        try
        {
            var holders = new Holders(ledger.Members.Configuration, context.Options.Index, states);
            var lost = Partitions.Where(shard => missing.Covers(shard) && holders.HaveLost(shard, mine));
            if (Choose(states, holders, mine, missing) is { Peer: not null } source)
            {
                await FromPeerAsync(source.Peer, source.State, missing, cancellation).ConfigureAwait(false);
            }
            else if (lost != Partitions.None && archive.IsPossible)
            {
                ledger.Shards.PartitionProblem = $"restores {lost} from the archive, because no copy has it";
                await FinishAsync(rebuild.OpenEmpty(), copy => archive.FillAsync(copy, lost, mine.Applied, cancellation), cancellation)
                    .ConfigureAwait(false);
            }
            else
            {
                ledger.Shards.PartitionProblem = context.Seat switch
                {
                    _ when lost == Partitions.None => $"waits for a copy that has {missing}",
                    not null => $"no copy has {lost} of this branch; reset or delete it",
                    null => $"no copy has {lost}, and no archive is known; bring back a disk of one of its holders, or restore a backup",
                };
            }
        }
        finally
        {
            ledger.Shards.RebuildFolder.Release();
        }
    }

    /// <summary>Replaces the store by that of a peer which has all of this copy's partitions, to get the versions of its pins.</summary>
    public async Task RegainAsync(Peer source, SegmentState state, CancellationToken cancellation)
    {
        if (ledger.Status.Need() == PeerNeed.Pages || !slot.IsWhole
            || !ledger.Shards.RebuildFolder.Wait(0, cancellation))
        {
            return;
        }

        try
        {
            await FromPeerAsync(source, state, ledger.Shards.Pages.Held, cancellation).ConfigureAwait(false);
        }
        finally
        {
            ledger.Shards.RebuildFolder.Release();
        }
    }

    /// <summary>Frees the space of an attempt that is not wanted any more.</summary>
    public void Abandon()
    {
        if (context.Disk.FolderExists(StoreFolders.Rebuild(context.Folder)) && ledger.State().State == SegmentStates.Complete
            && ledger.Shards.RebuildFolder.Wait(0))
        {
            try
            {
                rebuild.Abandon();
            }
            finally
            {
                ledger.Shards.RebuildFolder.Release();
            }
        }
    }

    /// <summary>A source that lacks a pin would cost this copy that pin, so a better one is waited for while some copy is silent.</summary>
    private (Peer Peer, SegmentState State) Choose(
        List<(Peer Peer, SegmentState State)> states, Holders holders, SegmentState mine, Partitions missing) => states
        .Where(s => RebuildSource.Offers(s.State) && s.State.Pages().Overlaps(missing) && holders.IsCurrent(s.State, mine)
            && (s.State.PinsHeld >= mine.PinsHeld || holders.AllAnswer) && !(s.State.StoreDamaged && _failures[s.Peer.Index] > 0))
        .OrderBy(s => _failures[s.Peer.Index]).ThenByDescending(s => s.State.PinsHeld)
        .ThenByDescending(s => s.State.Pages().Covers(mine.Pages() | missing)).ThenByDescending(s => s.Peer.Index == rebuild.BegunFrom())
        .FirstOrDefault();

    private async Task FromPeerAsync(Peer source, SegmentState state, Partitions missing, CancellationToken cancellation)
    {
        var room = context.Space.Room;
        long needed = (long)state.PageStoreBytes + (state.Pages().Covers(ledger.Shards.Pages.Held) ? 0 : (long)state.PageStoreBytes);
        if (context.Space is not BranchSpace && rebuild.BegunFrom() < 0 && room.Free - needed < context.Space.Thresholds(room.Total).Tight)
        {
            ledger.Shards.PartitionProblem =
                $"needs {needed >> 20} MiB beside its reserve to copy {missing}, and has {room.Free >> 20} MiB free; "
                + "expand the volume";
            return;
        }

        ledger.Shards.PartitionProblem = $"copies {missing & state.Pages()} from {source.Name}";
        PageStore copied;
        try
        {
            copied = await rebuild.CopyAsync(source, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreCorruptException or RocksDbException or IOException)
        {
            _failures[source.Index]++;
            throw;
        }

        await FinishAsync(copied, AskAsync, cancellation).ConfigureAwait(false);
        Array.Clear(_failures);

        // This is asked after the copy: what the source still keeps then, it has kept all along.
        async Task<(ulong, Predicate<SnapshotPin>)> AskAsync(PageStore copy)
        {
            var request = new SyncPinsRequest { Segment = peers.Id(context.Group) };
            var synced = await source.Snapshots.SyncPinsAsync(request, cancellationToken: cancellation).ConfigureAwait(false);
            var held = synced.Pins.Select(SnapshotPin.Of).Where(p => p.Holds()).Select(p => (p.Id, p.At)).ToHashSet();
            var later = await peers.StateAsync(source, context.Group, cancellation).ConfigureAwait(false)
                ?? throw new IOException($"{source.Name} has stopped answering");
            return (later.Horizon, pin => held.Contains((pin.Id, pin.At)));
        }
    }

    /// <param name="copy">The new store. It is closed here.</param>
    /// <param name="prepare">Completes it, and says below which LSN it has only the versions of pins, and of which pins.</param>
    private async Task FinishAsync(
        PageStore copy, Func<PageStore, Task<(ulong Oldest, Predicate<SnapshotPin> Keeps)>> prepare, CancellationToken cancellation)
    {
        Func<bool> take;
        using (copy)
        {
            var (oldest, keeps) = await prepare(copy).ConfigureAwait(false);

            // The new store must not be ahead, because only what this copy has applied itself is known to be of its history.
            await UntilAsync(() => ledger.Store.Applied >= copy.ReadApplied(), "it is behind its source", cancellation)
                .ConfigureAwait(false);
            var (generation, at, hasOwn) = await context.Disk.Ahead(() => Merge(copy, cancellation)).ConfigureAwait(false);
            take = () => ledger.Store.TryTakeWidened(generation, at, oldest, pin => keeps(pin) && (pin.IsHeld || !hasOwn));
        }

        await UntilAsync(take, "the WAL has moved on, or a replica reads far back", cancellation).ConfigureAwait(false);
        ledger.Shards.PartitionProblem = null;
        context.Logger.PartitionsHeld(copy.Held.Now);
    }

    private (int Generation, ulong At, bool HasOwn) Merge(PageStore copy, CancellationToken cancellation)
    {
        using var lease = slot.Acquire();
        lease.Store.RequireWhole();
        using var view = new PageView(lease.Store, scan: true);
        view.Rows.Seek(StoreKeys.Applied);
        ulong at = view.Rows.Valid() && view.Rows.GetKeySpan().SequenceEqual(StoreKeys.Applied)
            ? BitConverter.ToUInt64(view.Rows.GetValueSpan())
            : 0;
        Replay(copy, at, cancellation);
        var own = view.Held - copy.Held.Now;
        if (own != Partitions.None)
        {
            // Outdated rows of those partitions, which the source had not deleted yet, would mix with the current ones.
            var held = PartitionRows.DeleteLeftovers(copy, _ => cancellation.ThrowIfCancellationRequested());
            PartitionRows.Copy(view.Rows, own, copy, bytes =>
            {
                context.Metrics.Gossiped(bytes);
                cancellation.ThrowIfCancellationRequested();
            });
            copy.Held.Widen(held | own);
        }

        copy.Held.Record();
        copy.Flush();
        return (lease.Generation, at, own != Partitions.None);
    }

    /// <summary>Applies this copy's log to the new store, up to exactly an LSN.</summary>
    private void Replay(PageStore copy, ulong to, CancellationToken cancellation)
    {
        using var batch = new ApplyBatch(copy, context.Router, context.Group, context.Options.PgVersion, new PageHeat(int.MaxValue));
        foreach (var run in ledger.Chain.RunsBetween(batch.Position, to))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var entry in LogFrame.Checked(ledger.Log.Read(run.At) ?? throw Gone()).Entries)
            {
                if (entry.End.Value > Math.Max(batch.Position, run.From) && entry.End.Value <= Math.Min(run.To, to))
                {
                    batch.Add(entry.PrevEnd.Value == batch.Position ? entry : throw Gone());
                }
            }
        }

        batch.Commit();
        if (batch.Applied != to)
        {
            throw Gone();
        }

        static IOException Gone() => new("the WAL after the copied pages is not here any more");
    }

    private async Task UntilAsync(Func<bool> condition, string otherwise, CancellationToken cancellation)
    {
        for (int look = 0; !condition(); look++)
        {
            if (look >= Looks)
            {
                throw new IOException(otherwise);
            }

            await Pause.ForAsync(LookEvery, context.Time, cancellation).ConfigureAwait(false);
        }
    }
}
