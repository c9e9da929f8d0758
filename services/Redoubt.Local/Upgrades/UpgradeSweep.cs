using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Storage;
using Redoubt.Processes;

namespace Redoubt.Local.Upgrades;

/// <summary>Deletes the branches, snapshots and files of an upgrade that did not reach its switch. Nothing else records those.</summary>
internal static class UpgradeSweep
{
    /// <summary>The prefix of <c>needed_by</c> in the snapshots that an upgrade takes.</summary>
    public const string NeededBy = "a major upgrade";

    /// <summary>Call it only while no upgrade is under way.</summary>
    public static async Task RunAsync(SupervisedCluster host, CancellationToken cancellation)
    {
        if (!Directory.Exists(host.Paths.Upgrade))
        {
            return;
        }

        ProcessTree.WaitUntilGone(
            [.. ProcessTree.BeginKillIn(host.Paths.Upgrade, "pg_upgrade"), .. ProcessTree.BeginKillIn(host.Paths.Upgrade, "postgres")]);
        var client = host.Client;
        string root = host.Spec.Volume.ToString("D");
        var asked = Directory.GetDirectories(host.Paths.Upgrade).Select(folder => Path.GetFileName(folder));
        var listed = await client.ListBranchesAsync(root, asked, cancellation);
        foreach (var branch in listed.Branches.Concat(listed.Undecided).Where(branch => branch.Owner == BranchRecord.UpgradeOwner))
        {
            _ = await DeleteBranchAsync(client, root, branch.Volume, cancellation);
        }

        await DropSnapshotsAsync(client, root, root, cancellation);
        _ = Folders.Delete(host.Paths.Upgrade);
    }

    /// <summary>Deletes a temporary branch, which may be gone.</summary>
    public static async Task<CallResult> DeleteBranchAsync(StorageClient client, string root, string volume, CancellationToken cancellation)
    {
        if ((await client.ListBranchesAsync(root, [volume], cancellation)).Branches.Any(branch => branch.Volume == volume))
        {
            await DropSnapshotsAsync(client, root, volume, cancellation);
        }

        return await client.CallAsync(root, new StorageCall.Delete(volume), cancellation);
    }

    /// <summary>Drops the snapshots that attempts have taken of a volume.</summary>
    public static async Task DropSnapshotsAsync(StorageClient client, string root, string volume, CancellationToken cancellation)
    {
        var all = await client.ListSnapshotsAsync(volume, cancellation);
        foreach (var snapshot in all.Where(snapshot => snapshot.NeededBy.StartsWith(NeededBy, StringComparison.Ordinal)))
        {
            _ = await client.CallAsync(root, new StorageCall.DropSnapshot(volume, snapshot.Name), cancellation);
        }
    }
}
