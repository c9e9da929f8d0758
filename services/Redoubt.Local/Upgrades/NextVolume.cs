using Redoubt.Control.Environments;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;

namespace Redoubt.Local.Upgrades;

/// <summary>The processes of the volume that a cluster switches to, while its gateway and its ports stay (docs/decisions/0200).</summary>
/// <param name="Copies">The new volume's storage processes, which are running.</param>
/// <param name="Primary">The definition of the new primary, which starts at the switch.</param>
internal sealed record NextVolume(List<ManagedProcess> Copies, ManagedProcess.Definition Primary)
{
    /// <summary>Starts the new storage ahead of the pause. It waits for its source, and writes nothing meanwhile.</summary>
    /// <param name="bin">The programs of its version.</param>
    public static async Task<NextVolume> StartAsync(SupervisedCluster host, ClusterSpec next, string bin)
    {
        var definitions = ClusterDefinition.Define(next, host.Paths, bin, host.Primary.Is.Environment[Variables.Shim], host.Port);
        VolumeSwitch.Point(host.Paths, next, host.Storage);
        List<ManagedProcess> copies = [.. definitions.SkipLast(1).Select(copy => host.NewProcess(copy, host.OpenLog($"{copy.Name}.next")))];
        await Task.WhenAll(copies.Select(copy => copy.StartAsync()));
        return new NextVolume(copies, definitions[^1]);
    }

    /// <summary>Ends the copies of a volume that is given up.</summary>
    public Task AbandonAsync() => Task.WhenAll(Copies.Select(copy => copy.KillAsync(stay: true, wipe: false)));

    /// <summary>Records the new volume, and starts its primary. The computes have stopped; the old storage goes on.</summary>
    /// <param name="change">Turns the cluster's spec into the one with the new volume.</param>
    /// <returns>The rest of the work, for which no client waits.</returns>
    public async Task<Func<Task>> SwitchAsync(SupervisedCluster host, Func<ClusterSpec, ClusterSpec> change)
    {
        var old = host.Spec;
        var oldVolume = host.Volume;
        var next = change(old);
        host.ChangeVolumes(change);
        new FolderOwnership(host.Paths, next).MarkEarlier([old.Volume]);

        // This must follow the spec's change: it makes the new storage write to the archive that it has replaced the old volume.
        VolumeSwitch.Point(host.Paths, next, host.Storage);
        await oldVolume.StopIssuingAsync();
        host.Kept.Adopt(old, host.Storage, next.Volume);
        Copies.ForEach(copy => copy.MoveLog(host.Paths.LogOf(copy.Is.Name)));
        host.Primary.Become(Primary);
        host.ChangeProcesses(now => now with { Storage = [.. Copies], Replicas = [.. now.Followers] });
        foreach (var replica in host.Replicas)
        {
            var recorded = next.Replicas.Single(each => each.Name == replica.Is.Name);
            replica.Become(ClusterDefinition.Replica(recorded, recorded.Port!.Value, next, host.Paths, host.Primary.Is));
        }

        host.Volume = new VolumeStorage(next, host.Paths, host.StorageAndSuccessor, host.SharedLog("membership"), isAwaited: true);
        host.Gateway.Switch(next);
        await Task.WhenAll(Copies.Append(host.Primary).Select(process => process.StartAsync()));
        return async () =>
        {
            host.Kept.Notify();
            await host.Branches.DisposeAsync();
            await oldVolume.DisposeAsync();
            host.Kept.ForgetBranches();
            host.Branches = new LocalBranches(host);
            host.Branches.Start();
            await host.AwaitGatewayAsync();
        };
    }
}
