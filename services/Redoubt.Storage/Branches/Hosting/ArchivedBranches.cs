using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Storage.Branches.Catalog;
using Redoubt.Storage.Branches.Pages;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Provides the page source and the first segments of branches that start from a base backup. Thread-safe.</summary>
internal sealed class ArchivedBranches(VolumeHost root, RootBranches catalog)
{
    /// <summary>How many seedings must fail before the problem is reported. A read may be torn, or the store briefly unavailable.</summary>
    private const int Attempts = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, WeakReference<SharedBase>> _bases = [];
    private readonly ConcurrentDictionary<string, (int Count, string Why)> _failures = [];

    public string? WhyUnseedable(string volume) => _failures.GetValueOrDefault(volume) is ( >= Attempts, var why) ? why : null;

    public BaseBackupSource SourceOf(BranchEntry entry, PeerSet peers) =>
        new(root, catalog.Points.LogOf(root.Id), entry.PinnedAt, BaseAt(entry.PinnedAt), peers);

    /// <exception cref="SegmentNotReadyException">Neither the archive nor a peer has the branch now.</exception>
    public async Task SeedAsync(BranchEntry entry, VolumeParts parts, int group, string folder, CancellationToken cancellation)
    {
        var source = (BaseBackupSource)parts.Source!;
        var seeding = new ArchiveSeeding(parts.Options, group, folder, parts.Cache, parts.Parents![group].Limit);
        try
        {
            await seeding.RunAsync(source, catalog.Points.LogOf(root.Id).ReadAsync, entry.At, cancellation).ConfigureAwait(false);
            _failures.TryRemove(entry.Volume, out _);
        }
        catch (RpcException e)
        {
            // A confirmed branch is on a write quorum, so this copy may start empty and be rebuilt from a peer like one that lags.
            if (catalog.Catalog.View.PinOf(entry.Volume) is { Branch.Stage: BranchStage.Confirmed }
                && await source.HasWholePeerAsync(group, cancellation).ConfigureAwait(false))
            {
                seeding.LeaveEmpty();
                return;
            }

            foreach (string gone in _failures.Keys.Where(catalog.Catalog.IsGone))
            {
                _failures.TryRemove(gone, out _);
            }

            _failures[entry.Volume] = (_failures.GetValueOrDefault(entry.Volume).Count + 1, e.Reason());
            throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"{source.Name} cannot be read: {e.Reason()}");
        }
    }

    private SharedBase? BaseAt(ulong at)
    {
        lock (_gate)
        {
            if (_bases.TryGetValue(at, out var known) && known.TryGetTarget(out var shared))
            {
                return shared;
            }

            if (root.Parts.Archive is not { } archive)
            {
                return null;
            }

            _bases.Keys.Where(other => !_bases[other].TryGetTarget(out _)).ToList().ForEach(unused => _bases.Remove(unused));
            shared = new SharedBase(archive, at, root.Segments.Count);
            _bases[at] = new WeakReference<SharedBase>(shared);
            return shared;
        }
    }
}
