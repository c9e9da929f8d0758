using Grpc.Core;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Checks at a start that a root's disk was not rolled back, by comparing it with what peers and the issuer have seen of it. The disk does
/// not vote until enough of them have found nothing (docs/decisions/0155). Thread-safe.
/// </summary>
internal sealed class DiskCheck
{
    /// <summary>How long the issuer is waited for while members are silent. Failovers must not depend on it for longer.</summary>
    private static readonly TimeSpan IssuerTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(1);
    private readonly SegmentContext _context;
    private readonly SegmentLedger _ledger;
    private readonly PeerSet _peers;
    private readonly Lock _gate = new();

    /// <summary>The peers that have answered, by disk id, and whether each of them votes.</summary>
    private readonly Dictionary<string, bool> _heard = [];

    private long? _askedSince;

    /// <summary>Creates the check, which withholds a root's vote. Do so before the segment answers any call.</summary>
    public DiskCheck(SegmentContext context, SegmentLedger ledger, PeerSet peers)
    {
        (_context, _ledger, _peers) = (context, ledger, peers);
        if (context.Seat is null)
        {
            ledger.Rollbacks.WithholdVote();
            peers.Follow(ledger.Members.Configuration);
            peers.Heard += Overhear;
        }
    }

    /// <summary>Asks all peers until the disk may vote. A peer that is down now asks this copy when it starts.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            _askedSince = _context.Time.GetTimestamp();
        }

        var retry = FirstRetry;
        while (_ledger.Members.IsUnchecked && !cancellation.IsCancellationRequested)
        {
            try
            {
                await Task.WhenAll(_peers.All.Select(peer => AskAsync(peer, cancellation))).ConfigureAwait(false);
            }
            catch (Exception) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                _context.BackgroundFailed(e.Message);
            }

            AdmitIfChecked();
            await Pause.ForAsync(retry, _context.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            retry = retry * 2 < LongestRetry ? retry * 2 : LongestRetry;
        }
    }

    /// <summary>
    /// Handles a request from a peer that has started, or from the issuer. A peer's new run is stored before this returns.
    /// </summary>
    /// <exception cref="ArgumentException">The peer's state is not of this group.</exception>
    public void Answer(CompareDisksRequest request)
    {
        if (request.Peer is { } peer)
        {
            if (!request.Segment.Equals(peer.Segment))
            {
                throw new ArgumentException("the caller's state is of another segment");
            }

            Hear(peer);
            return;
        }

        _ledger.Rollbacks.CompareDisk(request.Seen, "the issuer");
        if (request.Vouches)
        {
            _ledger.Rollbacks.AdmitVote();
        }
    }

    private async Task AskAsync(Peer peer, CancellationToken cancellation)
    {
        SegmentState? state = null;
        try
        {
            var request = new CompareDisksRequest { Segment = _peers.Id(_context.Group), Peer = _ledger.State() };
            state = await peer.Client.CompareDisksAsync(request, deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation)
                .ConfigureAwait(false);
        }
        catch (RpcException)
        {
            peer.Failed();
        }

        if (state is not null)
        {
            Hear(state);
        }
    }

    private void Hear(SegmentState peer)
    {
        _ledger.Rollbacks.CompareDisk(peer.Seen, $"disk {peer.Disk}");
        _ledger.Members.Configure(peer.Configuration);
        _peers.Follow(peer.Configuration);
        lock (_gate)
        {
            _heard[peer.Disk] = peer.Vote is not null;
        }

        AdmitIfChecked();
        if (_ledger.Rollbacks.See(peer))
        {
            _ledger.Rollbacks.KeepDiskMemory(atOnce: true);
        }
    }

    /// <summary>Gossip keeps sightings fresh, and finds an older disk whose witness was cut off when it started.</summary>
    private void Overhear(SegmentState peer)
    {
        if (peer.Segment?.Group != _context.Group)
        {
            return;
        }

        try
        {
            _ledger.Rollbacks.CompareDisk(peer.Seen, $"disk {peer.Disk}");
            _ledger.Rollbacks.See(peer);
        }
        catch (IOException e)
        {
            _context.BackgroundFailed(e.Message);
        }
    }

    private void AdmitIfChecked()
    {
        var (quorum, shape, mine) = (_ledger.Members.Quorum, _context.Options.Shape, _context.Options.Index);
        bool isChecked;
        lock (_gate)
        {
            var others = _heard.Where(h => quorum.SeatOf(h.Key) is { InMembers: true, Copy: var copy } && copy != mine).ToList();
            bool isIssuerLate = _askedSince is { } since && _context.Time.GetElapsedTime(since) >= IssuerTimeout;
            isChecked = others.Count == shape.Copies - 1 || others.Count(h => h.Value) >= quorum.Needed(QuorumKind.Blocking)
                || (isIssuerLate && others.Count >= shape.Copies - shape.WriteQuorum);
        }

        if (isChecked)
        {
            _ledger.Rollbacks.AdmitVote();
        }
    }
}
