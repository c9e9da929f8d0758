using Redoubt.Cluster.Tests.Shards;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>Loses, replaces and puts back storage disks. A disk is a copy's whole folder, with the kept volumes in it.</summary>
internal sealed class Disks(Subject subject, PoolNodes? nodes)
{
    private const string OlderCopy = "storage-1";
    private readonly string _olderDisk = subject.Cluster.Clusters.Dir("older-disk");

    /// <summary>Keeps a copy of one disk's present volume, as a volume snapshot would.</summary>
    public async Task KeepOlderAsync()
    {
        if (subject.Plan.Has(Feature.OlderDisk))
        {
            Folders.Delete(Directory.CreateDirectory(_olderDisk).FullName);
            await subject.AskAsync("stop", OlderCopy);
            SharedFolders.Copy((await FindAsync(OlderCopy)).DataDir, _olderDisk);
            await subject.AskAsync("start", OlderCopy);
        }
    }

    public async Task PutOlderBackAsync()
    {
        await subject.AskAsync("stop", OlderCopy);
        string folder = (await FindAsync(OlderCopy)).DataDir;
        subject.Note("put its older disk back");
        Folders.Empty(folder);
        SharedFolders.Copy(_olderDisk, folder);
        await subject.AskAsync("start", OlderCopy);
    }

    /// <summary>The copy starts again with an empty disk; in a pool, its whole node does.</summary>
    public async Task LoseAsync(string copy)
    {
        if (nodes is not null)
        {
            await nodes.LoseAsync(nodes.NodeOf(copy));
            return;
        }

        await subject.AskAsync("stop", copy);
        await EmptyAsync(DiskOf(await FindAsync(copy)));
        await subject.AskAsync("start", copy);
    }

    /// <summary>Runs <c>storage replace</c>, and takes the old disk away as soon as that has ended.</summary>
    public async Task ReplaceAsync(string copy)
    {
        var old = await FindAsync(copy);
        await subject.InsistAsync($"{copy} to be replaced", () => subject.OnAsync("storage", "replace", copy));
        await (nodes is null ? EmptyAsync(DiskOf(old)) : nodes.LoseAsync(old.Node!));
    }

    /// <summary>Takes the disks of all holders of a shard, or of three copies. Before each it asks only for the phase Ready.</summary>
    public async Task RenewAsync(Func<string, Task> take, Random random)
    {
        var status = await subject.ReadyAsync();
        var copies = status.PageLayout is null
            ? status.Processes.Where(p => p.Role == ProcessRoles.Storage)
            : Layouts.Holders(status, shard: random.Next(2));
        foreach (var copy in random.Deal([.. copies], count: 3))
        {
            await take(copy.Name);
            await subject.ReadyAsync();
        }
    }

    private async Task<ClusterStatus.Member> FindAsync(string copy) =>
        (await subject.Cluster.StatusAsync()).Processes.Single(p => p.Name == copy);

    private string DiskOf(ClusterStatus.Member process) => subject.Cluster.Paths.Process(subject.Cluster.Paths.NameOf(process.DataDir));

    /// <summary>The processes of kept volumes end with their disk: otherwise they would serve from their open files.</summary>
    private async Task EmptyAsync(string disk)
    {
        subject.Note($"take the disk {Path.GetFileName(disk)}");
        var kept = (await subject.Cluster.StatusAsync()).Upgrade?.Processes ?? [];
        var users = kept.Where(p => p.Pid is not null && DiskOf(p) == disk).Select(p => p.Pid!.Value).ToList();
        users.ForEach(pid => ProcessTree.Pause(pid));
        try
        {
            Folders.Empty(Directory.CreateDirectory(disk).FullName);
        }
        finally
        {
            users.ForEach(ProcessTree.Kill);
        }
    }
}
