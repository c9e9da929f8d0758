using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>
/// Reads and writes the catalog on quorums of the root's group 0. Every answer is merged into this process's own pins. A request carries a
/// digest of those, so that the copies answer only with what differs. Thread-safe.
/// </summary>
/// <param name="copies">All copies, this process among them.</param>
internal sealed class CatalogQuorum(SegmentContext context, SegmentLedger ledger, IReadOnlyList<Peer> copies)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How long to wait for the remaining copies after a quorum has answered, where every answer adds information.</summary>
    private static readonly TimeSpan StragglerWait = TimeSpan.FromMilliseconds(250);

    private readonly CopyPoll _poll = new(context.Options.Volume, context.Options.Shape with { Groups = 1 }, copies, context.Time);
    private readonly VolumeShape _shape = context.Options.Shape;
    private long _skewMs;

    /// <summary>The time that a blocking set of the copies' clocks has reached, so that one wrong clock decides nothing.</summary>
    public long NowUnixMs => ledger.Pins.NowUnixMs() + Volatile.Read(ref _skewMs);

    /// <summary>The generation of the newest known configuration.</summary>
    public ulong Generation => _poll.Generation;

    private int Blocking => _shape.Copies - _shape.WriteQuorum + 1;

    /// <summary>Learns everything that a write quorum has stored.</summary>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    public async Task<Reading> ReadAsync(CancellationToken cancellation)
    {
        for (long begun = context.Time.GetTimestamp(); ;)
        {
            var reading = await TryReadAsync(cancellation).ConfigureAwait(false);
            if (reading.Problem is null)
            {
                return reading;
            }

            if (context.Time.GetElapsedTime(begun) > CallTimeout)
            {
                throw new SnapshotException(
                    Refusal.NoQuorum, $"too few copies answer ({reading.Problem}); the quorum is {Blocking} of {_shape.Copies}");
            }

            await Pause.ForAsync(RetryDelay, context.Time, cancellation).ConfigureAwait(false);
            _ = await _poll.StatesAsync(QuorumKind.Blocking, cancellation).ConfigureAwait(false);
        }
    }

    public async Task<Reading> TryReadAsync(CancellationToken cancellation)
    {
        _poll.Learn(ledger.Members.Configuration);
        var answers = await _poll.AskAsync(
            (peer, id, _) => SyncAsync(peer, id, [], cancellation), reply => reply.Vote, QuorumKind.Blocking, cancellation)
            .ConfigureAwait(false);
        Merge(answers);
        long[] clocks = [.. answers.Values.Select(a => a.Value.NowUnixMs).OrderDescending()];
        if (clocks.Length >= Blocking)
        {
            Volatile.Write(ref _skewMs, clocks[Blocking - 1] - ledger.Pins.NowUnixMs());
        }

        string? problem = answers.IsQuorum ? null : answers.Problem ?? "new ones have not joined yet";
        return new Reading(problem, clocks.Length >= Blocking ? clocks[Blocking - 1] : 0);
    }

    /// <summary>Merges pins into those of a write quorum, and learns what those copies know afterwards.</summary>
    /// <param name="what">The end of the error message "too few copies know that …".</param>
    /// <exception cref="SnapshotException">Too few copies answer: it may take effect all the same.</exception>
    public async Task WriteAsync(IReadOnlyCollection<SnapshotPin> pins, string what, CancellationToken cancellation)
    {
        _poll.Learn(ledger.Members.Configuration);
        var answers = await _poll.WriteAsync(
            (peer, id, _) => SyncAsync(peer, id, pins, cancellation), reply => reply.Vote, null, cancellation).ConfigureAwait(false);
        Merge(answers);
        if (!answers.IsQuorum)
        {
            throw new SnapshotException(
                Refusal.NoQuorum, $"too few copies know that {what} ({answers.Problem ?? "some have not joined yet"}); try again");
        }
    }

    /// <summary>Asks for the copies' votes on an entry (<see cref="BranchVotes"/>).</summary>
    /// <param name="epoch">The root's epoch, for a proposal that pins the root's own LSN.</param>
    /// <param name="holders">How many holders of each shard must have the page versions of such a proposal.</param>
    public async Task<Answers<Pin>> VoteAsync(SnapshotPin pin, ulong epoch, CancellationToken cancellation, int holders = 0)
    {
        var votes = await _poll.WriteAsync(
            (peer, id, generation) => peer.Snapshots.PutPinAsync(
                new PutPinRequest { Segment = id, Epoch = epoch, Pin = pin.ToMessage(), Generation = generation }, Options(cancellation))
                .ResponseAsync,
            answer => answer.Vote,
            null,
            cancellation,
            SnapshotMaker.HeldBy(holders)).ConfigureAwait(false);

        // The next read may miss a minority that has voted for it, and the proposal must be continued or given up.
        if (!votes.IsQuorum && votes.Values.Count > 0)
        {
            ledger.Pins.Merge(votes.Values.Select(v => SnapshotPin.Of(v.Value)));
        }

        return votes;
    }

    public Task HideAsync(IEnumerable<SnapshotPin> pins, string what, CancellationToken cancellation) =>
        WriteAsync([.. pins.Select(p => p with { Branch = p.Branch! with { IsHidden = true } })], what, cancellation);

    /// <summary>Asks each copy for its local state of the branches. The result is keyed by volume id.</summary>
    /// <returns>IsQuorum: a write quorum has answered.</returns>
    public async Task<(ILookup<string, BranchCopy> Copies, bool IsQuorum)> InspectAsync(CancellationToken cancellation)
    {
        var answers = await _poll.AskAsync(
            (peer, id, _) => peer.Branches.InspectAsync(new() { Root = id.Volume }, Options(cancellation)).ResponseAsync,
            reply => reply.Vote,
            QuorumKind.Write,
            cancellation,
            StragglerWait).ConfigureAwait(false);
        return (answers.Values.OrderBy(a => a.Copy).SelectMany(a => a.Value.Branches).ToLookup(b => b.Volume), answers.IsQuorum);
    }

    public static CallOptions Options(CancellationToken cancellation) => new(null, DateTime.UtcNow + CallTimeout, cancellation);

    private Task<SyncPinsReply> SyncAsync(Peer peer, SegmentId id, IEnumerable<SnapshotPin> pins, CancellationToken cancellation) =>
        peer.Snapshots.SyncPinsAsync(
            new SyncPinsRequest
            {
                Segment = id,
                Digest = ledger.PinIndex.Digest.Bytes,
                Pins = { pins.Select(p => p.ToMessage()) },
                BranchVersions = true,
            },
            Options(cancellation)).ResponseAsync;

    private void Merge(Answers<SyncPinsReply> answers)
    {
        if (answers.Values.Exists(a => a.Value.Pins.Count > 0))
        {
            ledger.Pins.Merge(answers.Values.SelectMany(a => a.Value.Pins).Select(SnapshotPin.Of));
        }
    }

    /// <param name="Problem">Why too few copies have answered; null if a blocking set has.</param>
    /// <param name="AgreedUnixMs">The time that a blocking set of clocks has reached; 0: too few have answered.</param>
    internal sealed record Reading(string? Problem, long AgreedUnixMs);
}
