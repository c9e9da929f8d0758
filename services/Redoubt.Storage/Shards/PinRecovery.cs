using Grpc.Core;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Shards;

/// <summary>
/// Gets the page versions of snapshots and branches that this copy lacks, because they were pinned below its horizon. It takes the store
/// of a peer that has those and everything that this copy has, while its own goes on serving (docs/decisions/0227).
/// </summary>
internal sealed class PinRecovery(SegmentContext context, SegmentLedger ledger, PeerSet peers, Widening widening)
{
    /// <summary>Another attempt with the same source keeps the files that were copied.</summary>
    private const int AttemptsForSource = 3;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);
    private long? _triedAt;
    private int _attempts;

    public bool IsWanted => ledger.PinIndex.Lacking.Count > 0 && peers.All.Count > 0;

    public bool IsDue => _triedAt is not { } at || context.Time.GetElapsedTime(at) >= context.Options.Node.GossipEvery;

    /// <summary>True when a store with these pins has a pin that the ledger's lacks, and lacks none that the ledger's has.</summary>
    public static bool Improves(PinIndex mine, Predicate<SnapshotPin> holds) =>
        mine.Lacking.Any(pin => holds(pin)) && mine.All.All(pin => !pin.IsHeld || !pin.HoldsData() || holds(pin));

    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            // A branch that was opened for this must stay open. A root whose pin is lost for good may become idle.
            ledger.Shards.IsRegainingPins = context.Seat is not null;
            var sources = await SourcesAsync(cancellation).ConfigureAwait(false);
            if (sources.Count > 0)
            {
                var (peer, state) = sources[_attempts / AttemptsForSource % sources.Count];
                ledger.Shards.IsRegainingPins = true;
                context.Budget.Wake();
                _attempts++;
                await widening.RegainAsync(peer, state, cancellation).ConfigureAwait(false);
                _attempts = 0;
            }
        }
        finally
        {
            ledger.Shards.IsRegainingPins = false;
            _triedAt = context.Time.GetTimestamp();
        }
    }

    /// <summary>Lists the peers whose stores are better. Those with the most pins, and then with the fewest shards, come first.</summary>
    private async Task<List<(Peer Peer, SegmentState State)>> SourcesAsync(CancellationToken cancellation)
    {
        var states = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        var mine = ledger.State();
        var holders = new Holders(ledger.Members.Configuration, context.Options.Index, states);
        List<(Peer Peer, SegmentState State)> sources = [];
        foreach (var (peer, state) in states.OrderByDescending(s => s.State.PinsHeld).ThenBy(s => s.State.Pages().ShardNumbers().Length))
        {
            if (RebuildSource.Offers(state) && !state.StoreDamaged && state.Pages().Covers(mine.Pages()) && holders.IsCurrent(state, mine)
                && await HeldByAsync(peer, cancellation).ConfigureAwait(false) is { } held
                && Improves(ledger.PinIndex, pin => held.Contains((pin.Id, pin.At)) || pin.At >= Math.Max(state.Horizon, mine.Horizon)))
            {
                sources.Add((peer, state));
            }
        }

        return sources;
    }

    /// <returns>Null: it does not answer.</returns>
    private async Task<HashSet<(string Id, ulong At)>?> HeldByAsync(Peer peer, CancellationToken cancellation)
    {
        try
        {
            var request = new SyncPinsRequest { Segment = peers.Id(context.Group) };
            var reply = await peer.Snapshots.SyncPinsAsync(request, null, DateTime.UtcNow + CallTimeout, cancellation)
                .ConfigureAwait(false);
            List<SnapshotPin> pins = [.. reply.Pins.Select(SnapshotPin.Of)];

            // The peer's pins are merged too, because the missing pin may be deleted already.
            ledger.Pins.Merge(pins);
            return [.. pins.Where(pin => pin.Holds()).Select(pin => (pin.Id, pin.At))];
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
