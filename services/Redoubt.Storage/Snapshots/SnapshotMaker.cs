using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Wal;

namespace Redoubt.Storage.Snapshots;

/// <summary>
/// Makes, lists and deletes snapshots of a volume, on behalf of whoever asks one of its processes; all copies are asked alike, this process's own over the
/// network too. A snapshot is answered when its pin is durable on a write quorum of every group (docs/decisions/0033).
/// </summary>
/// <param name="volume">Volume id.</param>
/// <param name="shape">Its shape.</param>
/// <param name="copies">All copies.</param>
/// <param name="time">What waiting goes by.</param>
internal sealed partial class SnapshotMaker(string volume, VolumeShape shape, IReadOnlyList<Peer> copies, TimeProvider time)
{
    /// <summary>All of a create: the horizon, which is a minute behind, must not pass an LSN that is not pinned yet.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A writer that lives reports a new VDL within milliseconds. After this long the groups' logs are walked instead.</summary>
    private static readonly TimeSpan VdlTimeout = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ListPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LookAgainWhenFew = TimeSpan.FromMilliseconds(100);

    private readonly CopyPoll _poll = new(volume, shape, copies, time);

    /// <summary>Asks the volume's copies.</summary>
    public CopyPoll Poll => _poll;

    /// <summary>Makes a snapshot of everything that was acknowledged before it was asked for.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="of">A snapshot whose LSN it shall have; empty: of now.</param>
    /// <param name="neededBy">What reads it, for people.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <exception cref="SnapshotException">It cannot be made. Of a pin that is on some copies nothing is left, or it turns up in the list.</exception>
    public async Task<Snapshot> CreateAsync(string name, string of, string neededBy, CancellationToken cancellation)
    {
        if (!NamePattern().IsMatch(name))
        {
            throw new SnapshotException(Refusal.Malformed, $"'{name}' is not a valid snapshot name; use lower-case letters, digits and '-', at most 63");
        }

        return await MakeAsync(name, of, neededBy, cancellation).ConfigureAwait(false);
    }

    /// <summary>As <see cref="CreateAsync"/>, a pin that is no snapshot: only calls that name the stream's slot see it.</summary>
    public async Task<Snapshot> PinForStreamAsync(string slot, CancellationToken cancellation) => KeptFile.IsSlotName(slot)
        ? await MakeAsync(SnapshotPin.StreamPrefix + slot, "", "a change stream", cancellation).ConfigureAwait(false)
        : throw new SnapshotException(Refusal.Malformed, "a stream's pin needs the name of a replication slot");

    private async Task<Snapshot> MakeAsync(string name, string of, string neededBy, CancellationToken cancellation)
    {
        var begun = time.GetTimestamp();
        var pin = new Pin { Id = Guid.NewGuid().ToString("D"), Name = name, NeededBy = neededBy, CreatedUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
        var (epoch, pins) = of.Length > 0
            ? await PinsOfAsync(of, pin, cancellation).ConfigureAwait(false)
            : await PinsOfNowAsync(begun, pin, cancellation).ConfigureAwait(false);
        if (time.GetElapsedTime(begun) > Deadline)
        {
            throw new SnapshotException(Refusal.Unknown, $"the snapshot was not taken within {Deadline.TotalSeconds:0} s; try again");
        }

        int taken = 0;
        var held = await PutAsync(epoch, pins, e => taken += e.Refusal() == Refusal.Taken ? 1 : 0, cancellation).ConfigureAwait(false);
        if (!held.IsQuorum)
        {
            await DeleteIdsAsync([pin], cancellation).ConfigureAwait(false);
            throw taken > 0
                ? new SnapshotException(Refusal.Taken, $"there is a snapshot '{name}' already; choose another name, or delete that one")
                : new SnapshotException(Refusal.Unknown, $"too few copies took the snapshot ({held.Problem}); check that {shape.WriteQuorum} of {shape.Copies} are complete, and try again");
        }

        var made = ToSnapshot(pins[0], held.Fewest);
        made.MakingUs = (uint)Math.Max(1, time.GetElapsedTime(begun).TotalMicroseconds);
        return made;
    }

    /// <summary>Goes the whole way of making one, and makes none: the first time it is long, in this process and in those that are asked, since code is compiled on it and connections are
    /// opened. A snapshot that somebody wants is never the first.</summary>
    /// <exception cref="SnapshotException">None can be made now.</exception>
    public async Task RehearseAsync(CancellationToken cancellation)
    {
        var (_, pins) = await PinsOfNowAsync(time.GetTimestamp(), new Pin(), cancellation).ConfigureAwait(false);

        // An epoch that no copy obeys. An earlier one would not do: a copy that has missed a recovery still obeys it.
        _ = await PutAsync(ulong.MaxValue, pins, null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Snapshots in force, oldest first; or the pin of the change stream with a slot.</summary>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    public async Task<List<Snapshot>> ListAsync(CancellationToken cancellation, string stream = "")
    {
        var known = await KnownAsync(cancellation, stream: stream).ConfigureAwait(false);
        return [.. known.InForce(shape).Select(p => ToSnapshot(p, known.Holders(p.Id))).OrderBy(s => s.Lsn).ThenBy(s => s.CreatedUnixMs)];
    }

    /// <summary>Deletes the snapshot of a name. A change stream's pin is found only with its slot.</summary>
    /// <returns>What was deleted.</returns>
    /// <exception cref="SnapshotException">There is none, or too few copies answer: then it may be deleted or not.</exception>
    public async Task<List<Snapshot>> DeleteAsync(string name, CancellationToken cancellation, string stream = "")
    {
        var known = await KnownAsync(cancellation, stream: stream).ConfigureAwait(false);
        var named = known.AnywhereInForce(name).ToArray();
        if (named.Length == 0)
        {
            throw new SnapshotException(Refusal.NoSnapshot, $"there is no snapshot '{name}'");
        }

        if (await DeleteIdsAsync(named, cancellation).ConfigureAwait(false) is { IsQuorum: false, Problem: var problem })
        {
            throw new SnapshotException(Refusal.Unknown, $"too few copies know that snapshot '{name}' is deleted ({problem}); try again");
        }

        return [.. named.Select(p => ToSnapshot(p, 0))];
    }

    /// <summary>So many holders of each shard must have the versions of a pin.</summary>
    public static ShardQuorum<Pin> HeldBy(int holders) => new(holders, pin => pin.Held ? Partitions.AllBut(pin.AbsentPartitions) : Partitions.None);

    /// <summary>Puts each group's pin on a write quorum, with so many holders of each shard. A copy that drops the data of a branch does not count.</summary>
    public async Task<Answers<Pin>> PutAsync(ulong epoch, Pin[] pins, Action<RpcException>? failed, CancellationToken cancellation, int holders = 1)
    {
        var calls = new Dictionary<(int Copy, uint Group), Task<Pin>>();
        var answers = await _poll.WriteAsync(
            (peer, id, generation) => calls[(peer.Index, id.Group)] = peer.Snapshots.PutPinAsync(
                new PutPinRequest { Segment = id, Epoch = epoch, Pin = pins[id.Group], Generation = generation }, null, DateTime.UtcNow + CallTimeout, cancellation).ResponseAsync,
            pin => SnapshotPin.BranchOf(pins[0]) is null || SnapshotPin.BranchOf(pin) is not null ? pin.Vote : null,
            failed,
            cancellation,
            HeldBy(holders)).ConfigureAwait(false);
        foreach (var ((copy, group), call) in answers.IsQuorum ? calls : [])
        {
            _ = TellIfTooOldAsync(call, copies.First(p => p.Index == copy), group, answers.Values.Find(v => v.Group == group).Value);
        }

        return answers;
    }

    /// <summary>A copy that lacks the versions of a new pin hears of it at once, and not by gossip: only then does it report and fetch them.</summary>
    private async Task TellIfTooOldAsync(Task<Pin> put, Peer peer, uint group, Pin pin)
    {
        await ((Task)put).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (put.Exception?.InnerException is RpcException refused && refused.Refusal() == Refusal.Horizon)
        {
            var request = new SyncPinsRequest { Segment = new SegmentId { Volume = volume, Group = group }, SnapshotsOnly = true, Pins = { pin } };
            Task told = CallAsync(() => peer.Snapshots.SyncPinsAsync(request, null, DateTime.UtcNow + CallTimeout).ResponseAsync);
            await told.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Where a new snapshot is, as pins of all groups.</summary>
    public async Task<(ulong Epoch, Pin[] Pins)> PinsOfNowAsync(long begun, Pin pin, CancellationToken cancellation)
    {
        ulong epoch = 0, target = 0;
        RecoveredEnd? walked = null;
        while (true)
        {
            var answers = await _poll.StatesAsync(QuorumKind.Recovery, cancellation).ConfigureAwait(false);
            var look = new VolumeLook(shape, answers.Values.Select(a => (a.Copy, (int)a.Group, a.Value)));
            if (look.IsQuorum && look.Epoch != epoch)
            {
                // A recovery keeps what was acknowledged, and may cut off what was only on its way.
                (epoch, target, walked) = (look.Epoch, look.AcknowledgedAtMost, null);
            }

            var waited = time.GetElapsedTime(begun);
            ulong at = look.IsQuorum ? look.DurableAt() : 0;
            if (look.IsQuorum && at < target && shape.Groups > 1 && waited > VdlTimeout)
            {
                walked ??= await new AcknowledgedEnd(volume, shape, copies).FindAsync(look, cancellation).ConfigureAwait(false);
                if (walked is not null && look.IsOnWriteQuorum(walked.GroupEnds))
                {
                    at = target = Math.Max(at, walked.Vdl);
                }
            }

            if (look.IsQuorum && at >= target)
            {
                if (at < SegmentCore.FirstRecordLsn)
                {
                    throw new SnapshotException(Refusal.Unknown, "the volume is still empty: there is nothing to take a snapshot of");
                }

                if (await LocateAsync(look.Epoch, at, pin, cancellation).ConfigureAwait(false) is { } pins)
                {
                    return (look.Epoch, pins);
                }
            }

            if (waited > Deadline)
            {
                throw new SnapshotException(Refusal.Unknown, look.IsQuorum
                    ? $"too few copies have the WAL at {new Lsn(at)}; try again"
                    : answers.IsQuorum && look.IsUnsettled ? "a compute has not finished opening the volume; start it, or connect to the branch once, and try again"
                    : $"too few copies count in quorums ({look.Problem ?? answers.Problem}); check that a write quorum is complete, and try again");
            }

            await Pause.ForAsync(LookAgain, time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The pins of all groups at an LSN up to which everything is durable; null when too few copies say where it is in their group.</summary>
    /// <exception cref="SnapshotException">The LSN lies inside the import of a major upgrade.</exception>
    public async Task<Pin[]?> LocateAsync(ulong epoch, ulong at, Pin pin, CancellationToken cancellation)
    {
        var ends = new ulong[] { at };
        if (shape.Groups > 1)
        {
            var located = await _poll.AskAsync((peer, id, _) => LocateAsync(peer, id, epoch, at, control: false, cancellation), r => r.Vote, QuorumKind.Read, cancellation).ConfigureAwait(false);
            if (!located.IsQuorum)
            {
                return null;
            }

            // The group's last entry there is on a write quorum, so a read quorum has a copy whose chain reaches it.
            ends = [.. Enumerable.Range(0, shape.Groups).Select(g => located.Values.Where(v => v.Group == g).Max(v => v.Value.GroupEnd))];
        }

        var controls = await Task.WhenAll(ends.Select((end, g) => ControlAsync(g, end, epoch, at, cancellation))).ConfigureAwait(false);
        return controls.Any(c => c is null) ? null : [.. ends.Select((end, g) =>
        {
            var one = pin.Clone();
            (one.At, one.GroupEnd, one.Control) = (at, end, controls[g]);
            return one;
        })];
    }

    /// <summary>A group's counters at an LSN, from the first copy that has all of its log there.</summary>
    private async Task<ByteString?> ControlAsync(int group, ulong end, ulong epoch, ulong at, CancellationToken cancellation)
    {
        foreach (var peer in _poll.Copies)
        {
            try
            {
                var reply = await LocateAsync(peer, new SegmentId { Volume = volume, Group = (uint)group }, epoch, at, control: true, cancellation).ConfigureAwait(false);
                if (reply.GroupEnd == end && reply.InsideUpgrade)
                {
                    throw new SnapshotException(
                        Refusal.Horizon, $"the branch is only partly upgraded at {new Lsn(at)}; wait for its upgrade to end, or reset it");
                }

                if (reply.GroupEnd == end && !Counters.AreStale(reply.Control.Span, end))
                {
                    return reply.Control;
                }
            }
            catch (RpcException)
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }

        return null;
    }

    /// <summary>Asks one copy where an LSN is in its group.</summary>
    public static Task<LocateLsnReply> LocateAsync(Peer peer, SegmentId id, ulong epoch, ulong at, bool control, CancellationToken cancellation) => CallAsync(
        () => peer.Snapshots.LocateLsnAsync(
            new LocateLsnRequest { Segment = id, Epoch = epoch, Lsn = at, Control = control }, null, DateTime.UtcNow + CallTimeout, cancellation).ResponseAsync);

    /// <summary>Where a snapshot is, as new pins of all groups.</summary>
    public async Task<(ulong Epoch, Pin[] Pins)> PinsOfAsync(string of, Pin pin, CancellationToken cancellation)
    {
        var known = await KnownAsync(cancellation).ConfigureAwait(false);
        var source = known.InForce(shape).FirstOrDefault(p => p.Name == of) ?? throw new SnapshotException(Refusal.NoSnapshot, $"there is no snapshot '{of}'");
        return await PinsOfAsync(known, source, pin, cancellation).ConfigureAwait(false);
    }

    /// <summary>Where a pin is that every group has, as new pins of all groups.</summary>
    public async Task<(ulong Epoch, Pin[] Pins)> PinsOfAsync(KnownPins known, Pin source, Pin pin, CancellationToken cancellation)
    {
        var states = await _poll.StatesAsync(QuorumKind.Write, cancellation).ConfigureAwait(false);
        if (!states.IsQuorum)
        {
            // Fewer may all obey an epoch from before the source, under which they would take void WAL for durable.
            string problem = states.Problem ?? "new ones have not joined yet";
            throw new SnapshotException(
                Refusal.Unknown, $"too few copies answer ({problem}); the quorum is {shape.WriteQuorum} of {shape.Copies}");
        }

        var pins = new Pin[shape.Groups];
        for (int g = 0; g < shape.Groups; g++)
        {
            var theirs = known.Of(g, source.Id)!;
            pins[g] = pin.Clone();
            (pins[g].At, pins[g].GroupEnd, pins[g].RecordStart, pins[g].Control) = (theirs.At, theirs.GroupEnd, theirs.RecordStart, theirs.Control);
        }

        return (states.Values.Select(v => v.Value.Epoch).DefaultIfEmpty().Max(), pins);
    }

    /// <summary>What a blocking set of copies knows of snapshots, and of the pins of branches if asked.</summary>
    /// <exception cref="SnapshotException">Too few copies answer, not even soon: a pin might be on those that do not.</exception>
    public async Task<KnownPins> KnownAsync(CancellationToken cancellation, bool withBranches = false, string stream = "")
    {
        int needed = shape.Copies - shape.WriteQuorum + 1;
        for (long begun = time.GetTimestamp(); ;)
        {
            _ = await _poll.StatesAsync(QuorumKind.Blocking, cancellation).ConfigureAwait(false);
            var answers = await _poll.AskAsync(
                (peer, id, _) => peer.Snapshots.SyncPinsAsync(new SyncPinsRequest { Segment = id, SnapshotsOnly = !withBranches }, null, DateTime.UtcNow + CallTimeout, cancellation).ResponseAsync,
                reply => reply.Vote,
                QuorumKind.Recovery,
                cancellation,
                ListPatience).ConfigureAwait(false);
            if (answers.Fewest >= needed)
            {
                return new KnownPins(shape.Groups, answers.Values, withBranches, stream);
            }

            if (time.GetElapsedTime(begun) > CallTimeout)
            {
                throw new SnapshotException(Refusal.Unknown, $"too few copies answer ({answers.Problem ?? "new ones have not joined yet"}); the quorum is {needed} of {shape.Copies}");
            }

            await Pause.ForAsync(LookAgainWhenFew, time, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<Answers<SyncPinsReply>> DeleteIdsAsync(IReadOnlyCollection<Pin> pins, CancellationToken cancellation)
    {
        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return await _poll.WriteAsync(
            (peer, id, _) =>
            {
                var request = new SyncPinsRequest { Segment = id, SnapshotsOnly = true };
                request.Pins.AddRange(pins.Select(p => new Pin { Id = p.Id, Name = p.Name, At = p.At, GroupEnd = p.GroupEnd, CreatedUnixMs = p.CreatedUnixMs, DeletedUnixMs = now }));
                return peer.Snapshots.SyncPinsAsync(request, null, DateTime.UtcNow + CallTimeout, cancellation).ResponseAsync;
            },
            reply => reply.Vote,
            null,
            cancellation).ConfigureAwait(false);
    }

    private static async Task<T> CallAsync<T>(Func<Task<T>> call) => await call().ConfigureAwait(false);

    private static Snapshot ToSnapshot(Pin pin, int holders) => new()
    {
        Id = pin.Id,
        Name = pin.Name,
        Lsn = pin.At,
        CreatedUnixMs = pin.CreatedUnixMs,
        NeededBy = pin.NeededBy,
        Copies = (uint)holders,
    };

    [GeneratedRegex(@"^[a-z0-9][a-z0-9-]{0,62}\z")]
    private static partial Regex NamePattern();
}
