using System.Diagnostics;
using System.Security.Cryptography;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Pools;

/// <summary>Creates, stops and deletes a local pool.</summary>
internal sealed class PoolLife(PoolPaths paths, CancellationToken cancellation)
{
    public const int UsualNodes = 6, MostNodes = 99;
    private const int MostOvercommit = 1000;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(100), Poll = TimeSpan.FromMilliseconds(50);

    public static PoolNodeSpec NewNode(int number, string zone)
    {
        int[] ports = FreePorts.Take(2);
        return new PoolNodeSpec($"node-{number}", zone, ports[0], ports[1]);
    }

    /// <summary>Creates the pool unless it exists, and makes all that its supervisor needs.</summary>
    /// <exception cref="CliException">An option is not possible, or the folder holds something else.</exception>
    public async Task PrepareAsync(string name, int? nodes, int? overcommit)
    {
        Require(nodes is null or (>= 3 and <= MostNodes), $"--nodes {nodes} is not possible; use 3 to {MostNodes}.");
        Require(overcommit is null or (>= 1 and <= MostOvercommit), $"--overcommit must be from 1 to {MostOvercommit}.");
        _ = (Tool.Require("setpriv", "apt-get install util-linux"), RepositoryLayout.Service("Redoubt.Storage"));
        if (!File.Exists(paths.Spec))
        {
            Require(
                !Directory.Exists(paths.Folder) || Directory.GetFileSystemEntries(paths.Folder).All(IsHarmless),
                $"{paths.Folder} is neither a storage pool nor empty; choose an empty folder with --dir.");
            _ = UserFolders.CreatePrivate(paths.Folder);
            WholeFile.Replace(paths.Key, RandomNumberGenerator.GetHexString(64), isDurable: true);
            PoolNodeSpec[] all = [.. Enumerable.Range(0, nodes ?? UsualNodes).Select(i => NewNode(i, ClusterDefinition.ZoneOf(i)))];
            PoolJson.Write(paths.Spec, new PoolSpec(PoolSpec.CurrentFormat, name, Guid.NewGuid(), 1, all), PoolJson.Default.PoolSpec);
        }

        PrivateFiles.Close(paths.Folder);
        int has = paths.Load().Present.Count();
        Require((nodes ?? has) == has, $"The pool has {has} nodes; change that with ./redoubt storage-pool add-node or drain.");
        var spec = await paths.ChangeAsync(
            now => now with { Overcommit = overcommit ?? now.Overcommit, Folder = paths.Folder }, cancellation);
        Directory.CreateDirectory(paths.Common.Logs);
        ClusterCertificates.Ensure(paths.Common, spec.Id, DateTimeOffset.UtcNow, isDown: PoolSupervisor.PidOf(paths) is null);

        bool IsHarmless(string entry) => Path.GetFileName(entry) is "lost+found" or "pool.key" or "pool.key.new" or "pool.json.new";
    }

    /// <summary>Waits until each node answers or has failed.</summary>
    public async Task<PoolStatus> AwaitNodesAsync()
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Deadline; await Task.Delay(2 * Poll, cancellation))
        {
            if (PoolSupervisor.PidOf(paths) is not null && await PoolStatus.ReadAsync(paths, cancellation) is var status
                && status.Processes.All(node => node.Pid is not null || node.State == ProcessStates.Failed))
            {
                return status;
            }
        }

        throw new CliException($"The storage pool was not ready within {Deadline.TotalSeconds:0} s", $"see {paths.Common.Logs}.");
    }

    /// <exception cref="CliException">The pool is to be destroyed but has tenants, or it does not stop.</exception>
    public async Task<string> StopAsync(bool destroy, bool force)
    {
        if (!File.Exists(paths.Spec))
        {
            return $"There is no storage pool in {paths.Folder}.";
        }

        var status = await PoolStatus.ReadAsync(paths, cancellation);
        if (destroy && !force)
        {
            RequireNoTenant(status);
        }

        _ = ProcessTree.Signal(status.SupervisorPid ?? 0, ProcessTree.Terminate);
        _ = await Polling.UntilAsync(() => PoolSupervisor.PidOf(paths) is null, Poll, Deadline, cancellation);

        await using var held = await paths.LockAsync(paths.Common.Lock, cancellation);
        if (destroy)
        {
            Destroy(force ? null : status);
            return $"The storage pool {status.Name} is deleted.";
        }

        string waiting = string.Join(", ", status.Tenants.Where(tenant => tenant.State == "open").Select(one => one.Cluster).Distinct());
        return $"The storage pool {status.Name} is stopped; its data is kept."
            + (waiting.Length > 0 ? $" Until it is started again, these clusters cannot commit: {waiting}." : "");
    }

    private static void Require(bool holds, string problem) => _ = holds ? 0 : throw CliException.Usage(problem);

    /// <summary>Throws if the pool has tenants. It reads the folders instead of asking the nodes, which may be down.</summary>
    private void RequireNoTenant(PoolStatus status)
    {
        var names = paths.Load().Nodes.SelectMany(node => new PendingOrders(paths).Remaining(node.Name))
            .Select(id => status.Tenants.FirstOrDefault(tenant => tenant.Volume == id.Volume)?.Cluster ?? $"volume {id.Volume}");
        if (string.Join(", ", names.Distinct().Order(StringComparer.Ordinal)) is [_, ..] tenants)
        {
            throw new CliException(
                $"The storage pool {status.Name} has the data of {tenants}",
                "destroy those clusters, or move them out "
                + "with ./redoubt up --storage-pool none. --force deletes their data too.");
        }
    }

    /// <param name="unused">If not null, the check for tenants is repeated, in case one has arrived since this status.</param>
    private void Destroy(PoolStatus? unused)
    {
        if (unused is not null)
        {
            RequireNoTenant(unused);
        }

        string[] folders =
            [.. paths.Load().Nodes.Select(node => paths.DataOf(node.Name)), paths.Orders, paths.Owners, paths.Restarts, paths.Common.Logs];
        folders.Where(Directory.Exists).ToList().ForEach(folder => Folders.Delete(folder));
        Array.ForEach([paths.Key, paths.SupervisorPid, paths.Common.Lock, paths.Spec + ".lock", paths.Spec], File.Delete);
        _ = Folders.Delete(paths.Common.Tls);
        _ = Directory.EnumerateFileSystemEntries(paths.Folder).Any() ? null : Folders.Delete(paths.Folder);
    }
}
