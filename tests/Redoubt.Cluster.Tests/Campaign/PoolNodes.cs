using Redoubt.Cluster.Tests.StoragePools;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The faults and operations of an episode's storage pool. They hit whole nodes, and so a neighbour that writes too.</summary>
internal sealed class PoolNodes(Subject subject, TestPool pool, BankLoad neighbour) : IAsyncDisposable
{
    private const string Neighbour = "neighbour";
    private readonly List<int> _frozen = [];

    /// <summary>Each is in force until <see cref="CureAsync"/>.</summary>
    public Step[] Faults =>
    [
        new(random => OnNodesAsync("kill", ProcessTree.Kill, NodeOf(Copy(random))), Feature.Outage),
        new(random => OnNodesAsync("kill", ProcessTree.Kill, Zones(random, count: 2)), Feature.Outage),
        new(random => OnNodesAsync("freeze", Freeze, NodeOf(Copy(random))), Feature.Outage),
        new(random => OnNodesAsync("freeze", Freeze, Zones(random, count: random.Next(1, 3))), Feature.Outage),
        new(_ => KillPoolAsync(), Feature.Outage),
        new(random => LoseAsync(NodeOf(Copy(random))), Feature.LostDisk),
        new(random => LoseAsync(Zones(random, count: 1)), Feature.LostDisk),
    ];

    public Step[] Operations =>
    [
        new(DrainAsync, Feature.ReplacedDisk),
        new(_ => LeaveAndReturnAsync(), Feature.ReplacedDisk),
        new(_ => OnPoolAsync("restart"), Feature.Outage),
    ];

    /// <summary>Starts the pool with those of the plan's settings that are a node's.</summary>
    public static async Task UpAsync(TestPool pool, EpisodePlan plan, params string[] options)
    {
        var settings = plan.NodeSettings.Select(setting => setting.Split(": ")).Select(parts => (parts[0], parts[1]));
        var up = await Tool.RunAsync(
            RepositoryLayout.DotnetHost,
            [RepositoryLayout.Service("Redoubt.Cli") + ".dll", "storage-pool", "up", "--detach", "--dir", pool.Paths.Folder, .. options],
            environment: Commands.Variables([.. settings]));
        Assert.True(up.ExitCode == 0, up.Error);
    }

    public static async Task<PoolNodes> StartAsync(Subject subject, TestPool pool) =>
        new(subject, pool, await BankLoad.StartAsync(await pool.CreateAsync(Neighbour)));

    public string NodeOf(string copy) => subject.Spec.Placements![subject.Spec.Folders?.GetValueOrDefault(copy) ?? copy].Node;

    /// <summary>The nodes start again with empty disks.</summary>
    public async Task LoseAsync(params string[] nodes)
    {
        await pool.ReadyAsync(Neighbour);
        foreach (string node in nodes)
        {
            await OnNodesAsync("wipe", pid => Wipe(node, pid), node);
        }
    }

    public async Task CureAsync()
    {
        Thaw();
        await (PoolSupervisor.PidOf(pool.Paths) is null ? UpAsync(pool, subject.Plan) : Task.CompletedTask);
    }

    /// <summary>Waits until every node answers, and the neighbour commits with all its copies.</summary>
    public async Task RecoverAsync()
    {
        await Wait.ForAsync("all nodes", pool.StatusAsync, status => status.Processes.All(node => node.Pid is not null));
        await neighbour.Bank.GoOnAsync(3);
        await pool.ReadyAsync(Neighbour);
    }

    /// <summary>The neighbour has all commits through a wiped compute, and no move has left a tenant behind.</summary>
    public async Task FinishAsync()
    {
        await Commands.DrillAsync(pool.Clusters.Dir(Neighbour), "wipe", "primary");
        _ = await neighbour.FinishAsync();
        await pool.ReadyAsync(Neighbour);
        await pool.Clusters.OnAsync(Neighbour, "verify", "cluster");
        Assert.Distinct((await pool.StatusAsync()).Tenants.Select(tenant => (tenant.Volume, tenant.Copy)));
    }

    public async ValueTask DisposeAsync()
    {
        await CureAsync();
        await neighbour.DisposeAsync();
    }

    private string Copy(Random random) => $"storage-{random.Next(subject.Plan.Copies)}";

    private string[] Zones(Random random, int count)
    {
        string[] zones = random.Deal([.. ClusterDefinition.Zones], count);
        return [.. pool.Paths.Load().Present.Where(node => zones.Contains(node.Zone)).Select(node => node.Name)];
    }

    private Task<string> OnPoolAsync(params string[] arguments) =>
        subject.RunAsync(["storage-pool", .. arguments, "--dir", pool.Paths.Folder]);

    private async Task OnNodesAsync(string fault, Action<int> hit, params string[] names)
    {
        subject.Note($"{fault} {string.Join(' ', names)}");
        var nodes = (await pool.StatusAsync()).Processes.Where(node => names.Contains(node.Name));
        nodes.Select(node => node.Pid).OfType<int>().ToList().ForEach(hit);
    }

    private void Freeze(int pid) => _frozen.AddRange(ProcessTree.Pause(pid));

    private void Thaw()
    {
        _frozen.ForEach(ProcessTree.Resume);
        _frozen.Clear();
    }

    /// <summary>The node is paused first, or its supervisor would start it again on half a disk.</summary>
    private void Wipe(string node, int pid)
    {
        ProcessTree.Pause(pid);
        try
        {
            Folders.Empty(pool.Paths.DataOf(node));
        }
        finally
        {
            ProcessTree.Kill(pid);
        }
    }

    private Task KillPoolAsync()
    {
        subject.Note("kill the pool");
        ProcessTree.Kill(PoolSupervisor.PidOf(pool.Paths)!.Value);
        return Wait.UntilAsync("the pool to end", () => PoolSupervisor.PidOf(pool.Paths) is null);
    }

    /// <summary>A new node takes the place of one that has a copy, and the nodes of some zone are killed meanwhile.</summary>
    private async Task DrainAsync(Random random)
    {
        string copy = Copy(random);
        await OnPoolAsync("add-node", "--zone", pool.Paths.Load().Node(NodeOf(copy)).Zone);
        string node = NodeOf(copy);
        var draining = subject.InsistAsync($"{node} to be drained", () => OnPoolAsync("drain", node));
        await Task.Delay(random.Next(4000), TestContext.Current.CancellationToken);
        await OnNodesAsync("kill", ProcessTree.Kill, Zones(random, count: 1));
        await draining;
    }

    private async Task LeaveAndReturnAsync()
    {
        foreach (string place in (string[])[PoolPaths.None, pool.Paths.Folder])
        {
            await subject.InsistAsync($"the move to {place}", () => subject.OnAsync("up", "--detach", "--storage-pool", place));
        }
    }
}
