using Grpc.Core;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>What is learned from peers: missing log, epochs, truncations, and that a new copy may count.</summary>
internal sealed class PeerSync(SegmentContext context, SegmentLedger ledger, PeerSet peers, Joining joining, IStoreRebuild rebuilding)
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);

    /// <summary>By so much the pause between two looks at a peer is longer while the process is idle.</summary>
    private const int IdleSlowdown = 40;

    /// <summary>The same in a pool, where the longest pause must end before <see cref="Peer"/> closes the connection.</summary>
    private const int SharedIdleSlowdown = 30;

    /// <summary>By copy: how often its page store was of no use. Another one is asked next.</summary>
    private readonly int[] _failedSources = new int[context.Options.Shape.Copies];
    private int _fetching;

    /// <summary>Fills gaps from peers, joins the volume, learns of truncations missed; until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(GossipAsync(cancellation), joining.RunAsync(cancellation));

    private async Task GossipAsync(CancellationToken cancellation)
    {
        var random = context.Random;
        bool first = true;
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                bool soon = ledger.Status.Need() != PeerNeed.None;
                var pause = soon ? TimeSpan.FromMilliseconds(100 + random.Next(100)) : context.Options.Node.GossipEvery * (0.75 + (random.NextDouble() / 2));
                pause = first && soon ? TimeSpan.Zero : pause;
                int slowdown = context.Options.Node.IsShared ? SharedIdleSlowdown : IdleSlowdown;
                await context.Budget.WaitAsync(ledger.PeersWanted, pause, soon ? pause : pause * slowdown, cancellation).ConfigureAwait(false);
                first = false;
                if (context.Drills.Partitioned || ledger.Status.Need() != PeerNeed.None)
                {
                    context.Budget.Wake();
                }

                if (context.Drills.Partitioned || peers.All.Count == 0)
                {
                    await joining.TryAsync(cancellation).ConfigureAwait(false);
                    FinishRepairs();
                    continue;
                }

                if (await IsOutAsync(cancellation).ConfigureAwait(false))
                {
                    continue;
                }

                await joining.TryAsync(cancellation).ConfigureAwait(false);
                if (ledger.Status.Lags)
                {
                    await MakeUpAsync(cancellation).ConfigureAwait(false);
                }
                else if (ledger.Status.Need() != PeerNeed.None)
                {
                    if (await IsStuckAsync(cancellation).ConfigureAwait(false))
                    {
                        await CatchUpOnceAsync(cancellation).ConfigureAwait(false);
                    }
                }
                else if (context.Seat is null || ledger.Appends.HasWriter)
                {
                    // A poll opens a branch on the peer, so copies without a writer would keep each other open.
                    await LookAtAsync(NextToPoll(), cancellation).ConfigureAwait(false);
                }

                FinishRepairs();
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

    /// <summary>
    /// Idle tenants that agree poll in a ring, so each keeps one connection and needs no handshake. If any differ, two neighbours do.
    /// </summary>
    private Peer NextToPoll() => context.Options.Node.IsShared && context.Budget.IsIdle && peers.KnownScl(context.Group) >= ledger.Scl
        ? peers.All.FirstOrDefault(peer => peer.Index > context.Options.Index, peers.All[0])
        : peers.All[context.Random.Next(peers.All.Count)];

    /// <summary>Answers when the log is complete to a target, or the call is cancelled.</summary>
    /// <exception cref="EpochRefusedException">The caller's epoch is not obeyed any more.</exception>
    /// <exception cref="SegmentNotReadyException">A copy was replaced meanwhile, which may have been the only one with that log.</exception>
    public async Task<SegmentState> CatchUpAsync(CatchUpRequest request, CancellationToken cancellation)
    {
        ulong generation = ledger.Members.Generation;
        while (true)
        {
            if (ledger.Members.Generation != generation)
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete, "the configuration has changed: the end of the WAL must be determined again");
            }

            if (ledger.Status.StateAt(request.Epoch, request.Target) is { } state)
            {
                return state;
            }

            await CatchUpOnceAsync(cancellation).ConfigureAwait(false);
            if (ledger.Scl < request.Target)
            {
                await Pause.ForAsync(TimeSpan.FromMilliseconds(50), context.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Takes this copy out when its disk lies again and again and the others are a write quorum without it, and in again when they are not.</summary>
    private async Task<bool> IsOutAsync(CancellationToken cancellation)
    {
        if (context.Seat is not null || ledger.Members.IsAbandoned || (!context.Trust.IsLost && !ledger.Members.IsQuarantined))
        {
            // The root decides for the whole disk.
            return ledger.Members.IsQuarantined;
        }

        var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);

        // A process that stops hears nobody, which says nothing of the others.
        cancellation.ThrowIfCancellationRequested();
        states.ForEach(s => ledger.Members.Configure(s.State.Configuration));
        var quorum = ledger.Members.Quorum;
        if (states.Exists(s => s.State.Joined && s.State.Membership != quorum.Generation))
        {
            // Votes cannot be counted until the configuration has reached everybody.
            return ledger.Members.IsQuarantined;
        }

        // Nobody votes yet in a volume of an older release, and its first configuration may need this copy.
        var others = states.Where(s => s.State.Joined && s.State.State != SegmentStates.Failed).Select(s => s.State.Vote).ToList();
        bool canLeave = (quorum.Generation == 0 ? others.Count : quorum.Count(others)) >= quorum.Needed(QuorumKind.Write)
            && HoldersOf(states).CanSpare()
            && (ledger.Members.IsQuarantined || await AreOthersWholeAsync(states, cancellation).ConfigureAwait(false));
        if (canLeave != ledger.Members.IsQuarantined)
        {
            ledger.Members.Quarantine(canLeave ? context.Trust.Message : null);
        }

        return canLeave;
    }

    /// <summary>A copy that has left is no source for a rebuild, so the others must have its snapshots, and its shards of the branches.</summary>
    private async Task<bool> AreOthersWholeAsync(List<(Peer Peer, SegmentState State)> states, CancellationToken cancellation)
    {
        foreach (var shard in ledger.Members.Configuration.IsDivided() ? Partitions.Shards.Where(ledger.Shards.Assigned.Covers) : [])
        {
            if (ledger.Shards.AskBranches is { } ask && await ask(shard, cancellation).ConfigureAwait(false) is not null)
            {
                return false;
            }
        }

        return HoldersOf(states).CanSparePins(ledger.State());
    }

    /// <summary>Behind, and the writer's stream does not bring what is missing: under load every copy is behind the quorum's for moments.</summary>
    private async Task<bool> IsStuckAsync(CancellationToken cancellation)
    {
        if (ledger.Status.Need() is PeerNeed.LogAtOnce or PeerNeed.Pages)
        {
            return true;
        }

        ulong scl = ledger.Scl;
        await Pause.ForAsync(TimeSpan.FromMilliseconds(300), context.Time, cancellation).ConfigureAwait(false);
        return ledger.Chain.IsBehindAt(scl) && !context.IsHeldBack;
    }

    /// <summary>A look at one peer when nothing is known to be missing: this copy may be cut off from the writer and not know it. While the log is long all are
    /// asked: how far they are says how much of it they need.</summary>
    private async Task LookAtAsync(Peer peer, CancellationToken cancellation)
    {
        var answer = LogRetention.IsLong(context.Options, ledger.Log.Bytes)
            ? (await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false)).Find(s => s.Peer == peer).State
            : await peers.StateAsync(peer, context.Group, cancellation).ConfigureAwait(false);
        if (answer?.Scl != ledger.Scl)
        {
            // This copy may be the one that is cut off.
            context.Budget.KeepPace();
        }

        if (answer is not { } state)
        {
            return;
        }

        ledger.Members.Configure(state.Configuration);
        if (state.Epoch == 0)
        {
            ledger.Appends.HearFromPeer(null);
            return;
        }

        ledger.Epochs.Learn(state.Truncations, peer.Name, state.Vdl);
        HistoryToken.Learn(ledger, state);
        if (state.Scl <= ledger.Scl)
        {
            ledger.Appends.HearFromPeer(state);
            return;
        }

        // What the peer has may be on its way here too.
        ulong scl = ledger.Scl;
        await Pause.ForAsync(TimeSpan.FromMilliseconds(250), context.Time, cancellation).ConfigureAwait(false);
        if (ledger.Scl == scl && !context.IsHeldBack)
        {
            await CatchUpOnceAsync(cancellation).ConfigureAwait(false);
        }

        ledger.Appends.HearFromPeer(state);
    }

    /// <summary>One attempt: <c>BranchSync</c> says so again if the branch still lags.</summary>
    private async Task MakeUpAsync(CancellationToken cancellation)
    {
        try
        {
            await CatchUpOnceAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            ledger.Status.Lags = false;
        }
    }

    private async Task CatchUpOnceAsync(CancellationToken cancellation)
    {
        while (Interlocked.Exchange(ref _fetching, 1) != 0)
        {
            await Pause.ForAsync(LookAgain, context.Time, cancellation).ConfigureAwait(false);
        }

        try
        {
            var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
            foreach (var (peer, state) in states.OrderBy(s => s.State.Truncations.LastOrDefault()?.Epoch))
            {
                ledger.Members.Configure(state.Configuration);
                if (state.Joined)
                {
                    ledger.Epochs.Learn(state.Truncations, peer.Name, state.Vdl);
                    HistoryToken.Learn(ledger, state);
                }
            }

            bool mayLackWriter = context.Seat is not null || ledger.Members.IsJoining;
            if (!ledger.Epochs.IsSettled && !mayLackWriter)
            {
                return;
            }

            bool rebuild = ledger.Status.Need() == PeerNeed.Pages;
            var ahead = states.Where(s => s.State.Scl > ledger.Scl && s.State.Epoch > 0).OrderByDescending(s => s.State.Scl).ToArray();
            var reach = ahead.Where(s => s.State.LogStart <= ledger.Scl).ToArray();
            if (rebuild || (ahead.Length > 0 && reach.Length == 0 && !TrySkipLog(states, ahead.Min(s => s.State.LogStart))))
            {
                await RebuildAsync(states, cancellation).ConfigureAwait(false);
                return;
            }

            foreach (var (peer, state) in reach)
            {
                ledger.Appends.HearFromPeer(state);
                if (ledger.Scl < state.Scl)
                {
                    await CatchUpFromAsync(peer, cancellation).ConfigureAwait(false);
                }
            }

            if (mayLackWriter)
            {
                await TakeTheRestAsync(states, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            Volatile.Write(ref _fetching, 0);
        }
    }

    /// <summary>What a branch or a joining disk may get from no writer any more: the VDL, and for joining the WAL that a member holds beyond a gap.</summary>
    private async Task TakeTheRestAsync(List<(Peer Peer, SegmentState State)> states, CancellationToken cancellation)
    {
        foreach (var (peer, state) in states.Where(s => s.State.Joined))
        {
            ledger.Appends.HearFromPeer(state);
            if (!ledger.Members.HasJoined && state.Scl <= ledger.Scl && state.Held > ledger.Scl)
            {
                await CatchUpFromAsync(peer, cancellation).ConfigureAwait(false);
            }
        }

        if (states.Count == peers.All.Count && ledger.Scl is var scl && states.TrueForAll(s => s.State.Scl <= scl))
        {
            ledger.Status.HearEndOfPeers(scl);
        }
    }

    private async Task CatchUpFromAsync(Peer peer, CancellationToken cancellation)
    {
        ulong before = ledger.Scl;
        try
        {
            int frames = await FetchFromAsync(peer, cancellation).ConfigureAwait(false);
            if (ledger.Scl > before)
            {
                context.Logger.CaughtUp(context.Group, frames, peer.Name, new Lsn(before), new Lsn(ledger.Scl));
            }
        }
        catch (Exception e) when (e is RpcException or LogFrameException)
        {
            context.Logger.PeerFailed(context.Group, peer.Name, e.Message);
        }
    }

    private Holders HoldersOf(List<(Peer Peer, SegmentState State)> states) => new(ledger.Members.Configuration, context.Options.Index, states);

    /// <summary>False: pages have to be copied. A copy that must not skip the log yet waits for a peer that has it.</summary>
    private bool TrySkipLog(List<(Peer Peer, SegmentState State)> states, ulong to) =>
        HoldersOf(states).AllowLogFrom(to) ? ledger.Store.TryBeginLogAt(to) : ledger.Store.Applied >= to;

    private async Task RebuildAsync(List<(Peer Peer, SegmentState State)> states, CancellationToken cancellation)
    {
        var holders = HoldersOf(states);
        bool hasArchive = context.IsBackedUp?.Invoke() ?? (holders.HaveArchive || context.Options.Tenant.RepairArchive is not null);
        if (RebuildSource.Choose(states, ledger.State(), holders, ledger.Shards.Assigned, hasArchive,
                copy => _failedSources[copy], rebuilding.BegunFrom()) is not var (source, plan)
            || !ledger.Shards.RebuildFolder.Wait(0, cancellation))
        {
            return;
        }

        try
        {
            plan = context.IsArchived() ? plan with { Archived = states.Max(s => s.State.Archived) } : plan;
            await rebuilding.RunAsync(source, () => LearnAsync(source, cancellation), plan, cancellation).ConfigureAwait(false);
            Array.Clear(_failedSources);
        }
        catch (StoreCorruptException)
        {
            _failedSources[source.Index]++;
            throw;
        }
        finally
        {
            ledger.Shards.RebuildFolder.Release();
        }

        // The log that came while pages were copied.
        await CatchUpFromAsync(source, cancellation).ConfigureAwait(false);
    }

    /// <summary>While its pages were copied, the peer may have learned of a newer writer and applied its log: a truncation below that would be refused here
    /// once the pages count.</summary>
    /// <exception cref="RpcException">The peer does not answer.</exception>
    private async Task LearnAsync(Peer source, CancellationToken cancellation)
    {
        var state = await peers.StateAsync(source, context.Group, cancellation).ConfigureAwait(false)
            ?? throw new RpcException(new Status(StatusCode.Unavailable, $"{source.Name} does not report the truncation history of its pages"));
        ledger.Epochs.Learn(state.Truncations, source.Name, state.Vdl);
        HistoryToken.Learn(ledger, state);
    }

    private async Task<int> FetchFromAsync(Peer peer, CancellationToken cancellation)
    {
        int count = 0;
        using var call = peer.Client.FetchLog(
            new FetchLogRequest { Segment = peers.Id(context.Group), Epoch = ledger.Epoch, From = ledger.Scl }, cancellationToken: cancellation);
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation).ConfigureAwait(false))
        {
            if (count > 0 && ledger.Status.Need() == PeerNeed.Pages)
            {
                // Nothing applies this log, and it would take the space of the pages that must come first.
                break;
            }

            if (chunk.Truncations.Count > 0)
            {
                ledger.Epochs.Learn(chunk.Truncations, peer.Name);
            }

            context.Metrics.Gossiped(chunk.Frame.Length);
            var frames = new List<PendingAppend>();
            var rest = chunk.Frame.Memory;
            while (rest.Length > 0)
            {
                int length = LogFrame.PeekLength(rest.Span);
                if (length == 0 || length > rest.Length)
                {
                    throw new LogFrameException($"{peer.Name} sent {rest.Length} bytes that are not a log frame");
                }

                var frame = PendingAppend.Parse(rest[..length], writer: null);
                rest = rest[length..];
                if (ledger.Chain.IsWanted(frame))
                {
                    frames.Add(frame);
                }
            }

            if (frames.Count > 0)
            {
                await context.Disk.Ahead(() =>
                {
                    ledger.Log.Append(frames);
                    return true;
                }).ConfigureAwait(false);
                count += frames.Count;
                if (frames.FirstOrDefault(f => f.Refusal is not null) is { Refusal: { } refusal })
                {
                    throw refusal;
                }
            }
        }

        return count;
    }

    private void FinishRepairs()
    {
        foreach (var damage in ledger.Damage.TakeRepaired())
        {
            ledger.Log.Fill(damage);
            context.Metrics.Repaired();
            context.Logger.CorruptionRepaired(context.Group, $"{damage.Path}, {damage.Length} bytes at offset {damage.Offset}; scl {new Lsn(ledger.Scl)}");
        }
    }
}
