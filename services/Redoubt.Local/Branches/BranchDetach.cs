using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Local.Branches;

/// <summary>
/// The source's side of a detach. The branch is closed while it is marked and the new cluster's <c>cluster.json</c> names it as its
/// source. Before that file is written, nothing has changed. The caller holds the catalog's lock.
/// </summary>
internal sealed class BranchDetach(BranchHost host, BranchCatalog catalog, BranchComputes computes, BranchChanges changes)
{
    private const string SnapshotPrefix = "detach-";

    /// <summary>Closes a branch whose scripts have run, and writes the files of the cluster that copies it.</summary>
    public async Task<Branch> BeginAsync(string volume, DetachTarget target)
    {
        var branch = changes.RequireOpen(catalog.Live.FirstOrDefault(b => b.Volume == volume)
            ?? throw new CliException("The branch has just been reset or deleted; run the command again."));
        var (paths, of) = (new ClusterPaths(target.Folder), host.Stored);
        SnapshotRestore.RequireNew(target.Name, paths);
        if (RestoreFiles.Needing(host.Paths, of).Contains(target.Name))
        {
            throw new CliException(
                $"Another cluster that is called {target.Name} still copies pages from {of.Name}; choose another name with --as.",
                CliException.WrongUsage);
        }

        var spec = SnapshotRestore.Like(of, target.Name, target.Port, groups: null) with { Primary = "compute", Replicas = [] };
        catalog.Client.RequireQuorum();
        catalog.MarkDetaching(volume, target.Name);
        await computes.StopAsync(volume);

        using var snapshots = host.OpenSnapshots(volume);
        await DeleteSnapshotsAsync(snapshots);
        string name = SnapshotPrefix + Guid.NewGuid().ToString("N")[..8];
        var pin = await snapshots.CreateAsync(name, "", $"cluster {target.Name}, until all is copied", host.Stopping);
        if (branch.ExpiresUnixMs != 0)
        {
            branch = await changes.UpdateAsync(branch, new BranchRequest(BranchVerb.Update) { ExpiresAfterMs = 0 });
        }

        var from = new RestoredFrom(of.Name, host.Paths.Folder, Guid.Parse(volume), new Lsn(pin.Lsn).ToString(), pin.Id, name, of.Groups)
        {
            Branch = branch.Name,
            Root = of.Volume,
        };
        UserFolders.Create(paths.Folder);
        Directory.CreateDirectory(paths.Logs);
        RestoreFiles.IssueCertificate(host.Paths, host.Spec, paths, branch: volume);
        RestoreFiles.Write(paths, from, host.Spec.WithoutTls, host.Storage.Select(p => p.Is.Endpoint!));
        RestoreFiles.Register(host.Paths, target.Name, paths);
        host.Folder.MarkDetaching(volume, target.Name);
        (spec with { RestoredFrom = from, CopyId = spec.Volume, WithoutTls = host.Spec.WithoutTls }).Save(paths.Spec);
        return branch;
    }

    /// <summary>Drops the snapshot that the new cluster has read, and then the branch if that cluster has it all.</summary>
    public async Task EndAsync(string volume, string cluster, bool isCopied)
    {
        string? into = catalog.DetachedInto(volume);
        if (catalog.Live.FirstOrDefault(b => b.Volume == volume) is not { } branch || (into ?? cluster) != cluster)
        {
            return;
        }

        using var snapshots = host.OpenSnapshots(volume);
        await DeleteSnapshotsAsync(snapshots);

        // A branch that has been open since the snapshot may have commits that the copy lacks.
        if (isCopied && into is not null)
        {
            await changes.DeleteAsync(branch);
        }
    }

    private async Task DeleteSnapshotsAsync(SnapshotClient snapshots)
    {
        foreach (var left in await snapshots.ListAsync(host.Stopping))
        {
            if (left.Name.StartsWith(SnapshotPrefix, StringComparison.Ordinal))
            {
                _ = await snapshots.DeleteAsync(left.Name, host.Stopping);
            }
        }
    }
}
