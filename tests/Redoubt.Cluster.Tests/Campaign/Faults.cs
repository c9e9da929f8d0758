using Redoubt.Cluster.Tests.Branches;
using Redoubt.Cluster.Tests.Streams;
using Redoubt.Control.Status;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>
/// The drills of a campaign. Any number of processes may be away for a while. No more disks are lost, damaged or put back between two
/// healthy states than the durability promise allows.
/// </summary>
internal sealed class Faults(Subject subject, LedgerClients clients, TestStream stream, ClusterStatus start)
{
    private const int OlderCopy = 1;
    private readonly string _olderDisk = subject.Cluster.Clusters.Dir("older-disk");

    /// <summary>One fault, which draws its targets from the generator.</summary>
    public delegate Task Fault(Random random);

    /// <summary>Faults of storage. Each is in force when its task ends, and until <see cref="CureAsync"/>.</summary>
    public Fault[] OfStorage =>
    [
        random => subject.AskAsync("kill", Copy(random)),
        random => subject.AskAsync("wipe", Zone(random)),
        random => subject.AskAsync("stop", Zone(random)),
        random => OnZonesAsync("stop", first: random.Next(3), count: 2),
        _ => OnZonesAsync("kill", first: 0, count: 3),
        random => subject.AskAsync("partition", Zone(random)),
        _ => OnZonesAsync("partition", first: 0, count: 3),
        random => subject.AskAsync("slow", Copy(random), random.Next(20, 500)),
        random => subject.AskAsync("flap", Copy(random), random.Next(50, 500)),
        random => subject.AskAsync("fill", Copy(random)),
        random => subject.AskAsync("corrupt", Copy(random), amount: 1),
        random => subject.AskAsync("archive", random.GetItems(["slow", "down", "busy", "lost", "torn", "old"], 1)[0]),
        LoseZoneAndOneAsync,
        _ => PutDiskBackAsync(),
    ];

    /// <summary>Faults and changes of the other processes. Some end only after the cure.</summary>
    public Fault[] OfProcesses =>
    [
        random => OnRoleAsync("kill", ProcessRoles.Primary, random),
        random => OnRoleAsync("wipe", ProcessRoles.Primary, random),
        random => OnRoleAsync(KillOrWipe(random), ProcessRoles.Replica, random),
        _ => subject.AskAsync("failover"),
        _ => subject.AskAsync("switchover"),
        _ => subject.AskAsync("kill", "gateway"),
        _ => subject.AskAsync("kill", stream.Process),
        random => subject.AskAsync(KillOrWipe(random), stream.Reader),
        OnBranchAsync,
        _ => clients.IdleDuringAsync(() => subject.AskAsync("sleep")),
    ];

    /// <summary>Keeps a copy of one disk as it is now, as a volume snapshot would.</summary>
    public async Task KeepDiskAsync()
    {
        await subject.AskAsync("stop", $"storage-{OlderCopy}");
        SharedFolders.Copy(await DiskAsync(), _olderDisk);
        await subject.AskAsync("start", $"storage-{OlderCopy}");
    }

    /// <summary>Ends all faults. A copy that is starting does not take a drill yet.</summary>
    public async Task CureAsync()
    {
        subject.Note("cure");
        (string Drill, string Target)[] cures =
            [.. ((string[])["start", "heal"]).SelectMany(drill => Enumerable.Range(0, 3).Select(zone => (drill, Zone(zone))))];
        foreach (var (drill, target) in cures.Append(("archive", "none")))
        {
            await Wait.ForAsync(
                $"drill {drill} {target}", async () => await Record.ExceptionAsync(() => subject.Cluster.DrillAsync(drill, target)),
                refusal => refusal is null);
        }
    }

    /// <summary>Waits until every process is ready and every copy has all branches.</summary>
    public Task HealedAsync() => Wait.ForAsync(
        "the cluster to heal", subject.Cluster.StatusAsync, BranchCluster.IsHealed, status => (status.Phase, status.Message),
        describe: async () => $"{(await subject.Cluster.StatusAsync()).Message}");

    private static string KillOrWipe(Random random) => random.Next(2) == 0 ? "kill" : "wipe";

    private static string Zone(Random random) => Zone(random.Next(3));

    private static string Zone(int index) => $"zone-{(char)('a' + (index % 3))}";

    private string Copy(Random random) => $"storage-{random.Next(start.Copies)}";

    private Task OnZonesAsync(string drill, int first, int count) =>
        Task.WhenAll(Enumerable.Range(first, count).Select(zone => subject.AskAsync(drill, Zone(zone))));

    /// <summary>A zone loses its disks, and a further copy is away. Of six copies, that one loses its disk too.</summary>
    private async Task LoseZoneAndOneAsync(Random random)
    {
        int zone = random.Next(3);
        await subject.AskAsync("wipe", Zone(zone));
        await subject.AskAsync(start.Copies == 6 ? "wipe" : "stop", $"storage-{(zone + 1) % 3}");
    }

    private async Task PutDiskBackAsync()
    {
        await subject.AskAsync("stop", $"storage-{OlderCopy}");
        string disk = await DiskAsync();
        subject.Note("put its older disk back");
        Folders.Empty(disk);
        SharedFolders.Copy(_olderDisk, disk);
        await subject.AskAsync("start", $"storage-{OlderCopy}");
    }

    private async Task<string> DiskAsync() =>
        (await subject.Cluster.StatusAsync()).Processes.Single(p => p.Name == $"storage-{OlderCopy}").DataDir;

    private async Task OnRoleAsync(string drill, string role, Random random)
    {
        var processes = (await subject.Cluster.StatusAsync()).Processes.Where(p => p.Role == role).ToList();
        await subject.AskAsync(drill, processes[random.Next(processes.Count)].Name);
    }

    private async Task OnBranchAsync(Random random)
    {
        string drill = KillOrWipe(random);
        var branches = await BranchCalls.AskAsync(subject.Cluster.Paths, new BranchRequest(BranchVerb.List), default);
        await Task.WhenAll(branches.Branches.Select(branch => subject.AskAsync(drill, BranchCompute.NameOf(branch.Name))));
    }
}
