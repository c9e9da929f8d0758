using Redoubt.Control.Status;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Local.Imports;
using Redoubt.Local.Streams;
using Redoubt.Processes;

namespace Redoubt.Local.Upgrades;

/// <summary>A <see cref="ClusterHost"/> with the features that run on it. A major upgrade stops, replaces or keeps each of them.</summary>
internal sealed class SupervisedCluster : ClusterHost
{
    /// <param name="definitions">Storage in index order, then the primary.</param>
    public SupervisedCluster(ClusterSpec spec, ClusterPaths paths, IReadOnlyList<ManagedProcess.Definition> definitions, int port)
        : base(spec, paths, definitions, port)
    {
        Branches = new LocalBranches(this);
        Streams = new LocalStreams(this);
        Import = new LocalImport(this, Stopping);
        Kept = new KeptVolumes(this, SharedLog("membership"));
        Spawner.Started += Kept.Resume;
        Upgrades = new LocalUpgrades(this);
    }

    /// <summary>The branches of the present volume.</summary>
    public LocalBranches Branches { get; set; }

    public LocalStreams Streams { get; }

    public LocalImport Import { get; }

    public KeptVolumes Kept { get; }

    public LocalUpgrades Upgrades { get; }

    /// <summary>Adds a line to the log of upgrades.</summary>
    public void Note(string line) => SharedLog(UpgradeJob.Name).Note(line);

    public override async Task SetGatewayAsync(ClusterSpec wanted)
    {
        await WhileChangingAsync(async () =>
        {
            bool concernsReplicas = (wanted.Gateway?.Reads).GetValueOrDefault() != (Gateway.Wanted?.Reads).GetValueOrDefault();
            await Gateway.ApplyAsync(wanted);
            Branches.Notify();
            foreach (var branch in wanted.GatewayPort is null ? [] : Branches.Computes.All)
            {
                branch.Reconfigure();
            }

            // SIGHUP makes an agent reread the gateway's settings now, instead of within 2 s.
            foreach (var compute in concernsReplicas ? Processes.Computes : [Primary])
            {
                if (await Status.SaysAsync(compute) is (_, ProcessStates.Ready) && compute.Pid is { } pid)
                {
                    _ = ProcessTree.Signal(pid, ProcessTree.Hangup);
                }
            }

            await (Gateway.Process is null ? NewSleepRequest().WakeAsync(Stopping) : AwaitGatewayAsync());
            return true;
        });
        await Streams.FollowClusterAsync();
    }
}
