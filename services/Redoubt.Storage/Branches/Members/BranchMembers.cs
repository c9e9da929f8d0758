using Redoubt.Control.Status;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Members;

/// <summary>
/// Tracks this process's membership in the branches of its root, without opening them (docs/decisions/0143). Thread-safe.
/// </summary>
internal sealed class BranchMembers
{
    private readonly BranchCatalog _catalog;
    private readonly GroupBranches[] _groups;
    private readonly BranchSync[] _syncs;

    /// <param name="roots">The root's segments, by group.</param>
    public BranchMembers(IReadOnlyList<(SegmentContext Context, SegmentLedger Ledger)> roots, BranchCatalog catalog, PeerSet peers)
    {
        _catalog = catalog;
        _groups = [.. roots.Select(root => new GroupBranches(root.Context, root.Ledger, catalog))];
        _syncs = [.. roots.Select((root, g) => new BranchSync(root.Context, _groups[g], catalog, peers, NotifyWanted))];
        foreach (var (group, sync) in _groups.Zip(_syncs))
        {
            group.Root.Members.SeatChanged += sync.Wake;
            group.Root.Shards.AskBranches = sync.WhyKeepAsync;
            catalog.Changed += sync.Wake;
            try
            {
                // Before the first answer, so that an issuer which only looks at starting processes hears of lost folders.
                group.LookAtFolders();
            }
            catch (IOException)
            {
                // The first round of gossip tries again, and reports the error.
            }
        }
    }

    /// <summary>Raised after each round of gossip that leaves <see cref="Wanted"/> non-empty, outside all locks.</summary>
    public event Action? WantedChanged;

    /// <summary>Closed branches to open in the background, parents first. Each then has work until it has joined or caught up.</summary>
    public IReadOnlyList<string> Wanted =>
        [.. _catalog.Entries.Where(e => Array.Exists(_groups, g => g.IsWanted(e))).Select(e => e.Volume)];

    /// <summary>The number of branches in whose quorums this copy does not count yet, or that it has to repair.</summary>
    public int Incomplete => _catalog.Entries.Count(e => !Counts(e)) + _groups[0].Root.Pins.All.Count(IsOlderProposal);

    public IEnumerable<HoldingReport> Holdings => HoldingReports.Of(_groups, _catalog);

    /// <summary>True when this copy counts in the quorums of all groups of a branch.</summary>
    public bool Counts(BranchEntry entry) => Array.TrueForAll(_groups, g => g.IsComplete(entry));

    public BranchSeat SeatOf(BranchEntry entry, int group) => new(_groups[group], entry.Volume, entry.Generation);

    /// <summary>Answers a peer. The caller has checked that the request names a segment of the root.</summary>
    public BranchStatesReply Answer(BranchStatesRequest request) => _groups[request.Segment.Group].Answer(request);

    /// <summary>Requests the repair of closed branches that have lost files.</summary>
    public void CheckClosed()
    {
        foreach (var (group, sync) in _groups.Zip(_syncs))
        {
            if (group.CheckClosed())
            {
                sync.Wake();
                NotifyWanted();
            }
        }
    }

    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(_syncs.Select(s => s.RunAsync(cancellation)));

    /// <summary>It may have been confirmed elsewhere, or will be, and this disk is not among its founders.</summary>
    private bool IsOlderProposal(SnapshotPin pin) =>
        pin is { DeletedUnixMs: 0, Branch: { IsEntry: true, Stage: BranchStage.Proposed, IsHidden: false } branch }
        && Array.Exists(_groups, g => g.Root.Members.Seat.Since > branch.Generation);

    private void NotifyWanted()
    {
        if (Wanted.Count > 0)
        {
            WantedChanged?.Invoke();
        }
    }
}
