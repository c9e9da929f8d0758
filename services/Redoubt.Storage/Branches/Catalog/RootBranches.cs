using System.Runtime.CompilerServices;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Creates and connects the parts of a root's branch catalog in one process (docs/internals/branch-catalog.md).</summary>
internal sealed class RootBranches
{
    private readonly SegmentContext _context;
    private readonly SegmentLedger _ledger;

    /// <param name="context">The context of the root's group 0.</param>
    /// <param name="copies">All copies by index, this process among them.</param>
    /// <param name="archive">The root's archive, or null if it has none.</param>
    public RootBranches(SegmentContext context, SegmentLedger ledger, IReadOnlyList<Peer> copies, VolumeArchive? archive = null)
    {
        (_context, _ledger) = (context, ledger);
        var quorum = new CatalogQuorum(context, ledger, copies);
        var points = Points = new BranchPoints(context, ledger, copies, archive);
        Catalog = new BranchCatalog(context, ledger, quorum);
        var expiry = new BranchExpiry(context, Catalog, quorum, points);
        var settler = new BranchSettler(context, Catalog, quorum);
        Maker = new BranchMaker(context, Catalog, quorum, points, expiry, settler);
        Directory = new BranchDirectory(context, Catalog, quorum, expiry, settler);
        Reaper = new BranchReaper(context, Catalog, quorum, points, expiry, settler);
    }

    public BranchCatalog Catalog { get; }

    public BranchPoints Points { get; }

    public BranchMaker Maker { get; }

    public BranchDirectory Directory { get; }

    public BranchReaper Reaper { get; }

    /// <summary>Reports the state of the branches in this process, without opening any.</summary>
    public Func<IEnumerable<BranchCopy>> Local { get; set; } = () => [];

    public Task RunAsync(CancellationToken cancellation) => Task.WhenAll(Reaper.RunAsync(cancellation), Catalog.RunAsync(cancellation));

    public InspectBranchesReply Inspect() => new() { Branches = { Local() }, Vote = _ledger.Members.Vote };

    /// <summary>The parent's WAL between a branch's pin and its beginning, as <see cref="ParentLog.ReadAsync"/> gives it.</summary>
    /// <exception cref="WalGoneException">It is gone, and a write quorum of the branch has applied it.</exception>
    /// <exception cref="SegmentNotReadyException">It is unavailable now, and the branch is still being made.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadParentLogAsync(
        BranchEntry entry, int group, ulong after, ulong upTo, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var frames = Points.LogOf(entry.Parent).ReadAsync(group, after, upTo, cancellation).GetAsyncEnumerator(cancellation);
        while (await NextAsync().ConfigureAwait(false))
        {
            yield return frames.Current;
        }

        async ValueTask<bool> NextAsync()
        {
            try
            {
                return await frames.MoveNextAsync().ConfigureAwait(false);
            }
            catch (WalGoneException e) when (Catalog.View.PinOf(entry.Volume) is not { Branch.Stage: BranchStage.Confirmed })
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete, e.Message);
            }
        }
    }

    /// <exception cref="SnapshotException">This process has another root.</exception>
    public void RequireRoot(string root)
    {
        if (root != _context.Options.Volume)
        {
            throw new SnapshotException(
                Refusal.Segment, $"{_context.Options.Name} holds volume {_context.Options.Volume}; asked for {BranchLimits.Quote(root)}");
        }
    }
}
