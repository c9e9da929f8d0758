using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Shards;

/// <summary>
/// Makes a segment's page store hold the partitions that are assigned to it (docs/decisions/0176), and polls the holders of the others
/// while its log is long. It also has the store regain pins that it lacks, in a volume of full copies too.
/// </summary>
/// <remarks>The polls have their own loop: the gossip waits in an append while the disk is full, and copying pages takes long.</remarks>
internal sealed class PartitionSync(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PeerSet peers, Widening widening)
{
    /// <summary>The number of rounds in one gossip interval.</summary>
    private const int RoundsPerGossip = 6;
    private static readonly TimeSpan WhileIdle = TimeSpan.FromMinutes(2);
    private readonly PinRecovery _pins = new(context, ledger, peers, widening);
    private Task _work = Task.CompletedTask;

    private bool IsNeeded => ledger.Members.Configuration.IsDivided() || ledger.Shards.HasPartitionWork || _pins.IsWanted;

    /// <summary>A poll opens a branch on the peers, so copies without a writer would keep each other open.</summary>
    private bool WaitsToTrim => (context.Seat is null || ledger.Appends.HasWriter)
        && (ledger.Shards.Assigned & ledger.Shards.Pages.Held) != Partitions.All
        && (LogRetention.IsLong(context.Options, ledger.Log.Bytes) || context.Space.Room.State >= DiskState.Low);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            await SafelyAsync(() => RoundAsync(cancellation), cancellation).ConfigureAwait(false);
            var pause = context.Options.Node.GossipEvery / RoundsPerGossip;
            await (IsNeeded
                ? context.Budget.WaitAsync(ledger.PartitionsWanted, pause, WhileIdle, cancellation)
                : ledger.PartitionsWanted.WaitAsync(Timeout.InfiniteTimeSpan, cancellation))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await _work.ConfigureAwait(false);
    }

    private async Task RoundAsync(CancellationToken cancellation)
    {
        if (!IsNeeded || ledger.Members.IsQuarantined)
        {
            // A pin may have been deleted while it was being regained.
            widening.Abandon();
            return;
        }

        bool isFree = _work.IsCompleted;
        var pages = Pages();
        bool asks = WaitsToTrim
            || (isFree && (ledger.Shards.LacksPartitions || (context.Seat is null && pages.Held != ledger.Shards.Assigned)));
        var states = asks ? await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false) : [];
        if (!isFree)
        {
            return;
        }

        string? keeps = context.Seat is null ? await NarrowAsync(states, cancellation).ConfigureAwait(false) : null;
        if (pages.HasLeftovers && slot.IsWhole)
        {
            _work = SafelyAsync(() => context.Disk.Ahead(() => Shed(cancellation)), cancellation);
        }
        else if (ledger.Shards.LacksPartitions)
        {
            _work = SafelyAsync(() => widening.RunAsync(states, cancellation), cancellation);
        }
        else if (_pins.IsWanted)
        {
            ledger.Shards.PartitionProblem = keeps;
            _work = _pins.IsDue ? SafelyAsync(() => _pins.RunAsync(cancellation), cancellation) : _work;
        }
        else
        {
            ledger.Shards.PartitionProblem = keeps;
            widening.Abandon();
        }
    }

    /// <summary>A branch gives up what its parent has given up: the root has asked for both.</summary>
    private OpenPages Pages()
    {
        using var lease = slot.Acquire();
        context.ShardLeader?.Limit(lease.Store);
        return ledger.Shards.Pages;
    }

    /// <summary>Gives up each shard that is not assigned here, once its holders have all that this copy has.</summary>
    /// <returns>Why one is kept; null: none is.</returns>
    private async Task<string?> NarrowAsync(List<(Peer Peer, SegmentState State)> states, CancellationToken cancellation)
    {
        string? kept = null;
        var mine = ledger.State();
        mine.Hydrating = !slot.IsWhole;
        var holders = new Holders(mine.Configuration, context.Options.Index, states);
        foreach (var shard in Partitions.Shards.Where((mine.Pages() - mine.Configuration.AssignedTo(context.Options.Index)).Covers))
        {
            string? why = holders.WhyKeep(shard, mine)
                ?? (ledger.Shards.AskBranches is { } ask ? await ask(shard, cancellation).ConfigureAwait(false) : null);
            kept ??= why;
            if (why is null)
            {
                Drop(shard, mine.Membership);
            }
        }

        return kept;
    }

    private void Drop(Partitions shard, ulong generation)
    {
        using var lease = slot.Acquire();

        // The shard is dropped only under the generation that was checked. Under a later one, others may rely on this copy for it.
        ledger.Shards.WithAssignment((now, _) => lease.Store.Held.Narrow(now == generation ? Partitions.All - shard : Partitions.All));
        context.Logger.PartitionsHeld(lease.Store.Held.Now);
    }

    private bool Shed(CancellationToken cancellation)
    {
        using var lease = slot.Acquire();
        long all = 0;
        var held = PartitionRows.DeleteLeftovers(lease.Store, rows =>
        {
            context.Metrics.Collected(rows);
            all += rows;
            cancellation.ThrowIfCancellationRequested();
        });
        context.Space.ReleaseForStore();
        lease.Store.Flush();
        lease.Store.CompactAll(() => context.Space.Room.Free, cancellation);
        lease.Store.Held.Cleaned(held);
        lease.Store.Flush();
        context.Logger.PartitionsShed(all, lease.Store.Held.Now);
        return true;
    }

    private async Task SafelyAsync(Func<Task> work, CancellationToken cancellation)
    {
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (!cancellation.IsCancellationRequested)
            {
                string problem = $"cannot change to {ledger.Shards.Assigned} yet: {e.Message}";
                ledger.Shards.PartitionProblem = problem;
                context.BackgroundFailed(problem);
                await Pause.ForAsync(context.Options.Node.GossipEvery, context.Time, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
