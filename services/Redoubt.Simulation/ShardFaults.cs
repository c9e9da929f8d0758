using Redoubt.Protocol.Configurations;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation;

/// <summary>
/// Injects the faults of <see cref="Profile.Shards"/>: changes of the page layout, and the loss of a zone and one more disk.
/// </summary>
/// <param name="mayStrike">True while faults are injected, and no copy moves.</param>
internal sealed class ShardFaults(
    StorageNodes processes, Issuer issuer, SimulatedTime time, Random random, Func<bool> mayStrike, Action<StorageNode> start)
{
    /// <summary>Begins with divided pages, and goes on until the faults end.</summary>
    public void Begin(TimeSpan faults)
    {
        issuer.Layout = random.Next(3) == 0 ? PageLayout.ThreeCopies : PageLayout.TwoShards;
        for (int changes = random.Next(4); changes > 0; changes--)
        {
            time.After(faults * random.NextDouble(), () => issuer.Layout = (PageLayout)random.Next(3));
        }

        if (!processes.AreTight && random.Next(2) == 0)
        {
            time.After(faults * random.NextDouble(), () => LoseThree(until: faults));
        }
    }

    private void LoseThree(TimeSpan until)
    {
        var nodes = processes.Configured;
        if (!mayStrike() || nodes.Any(n => n.IsDamaged || n.BranchDisk.IsDamaged || !issuer.Names(n)) || issuer.Newest!.Next.Count > 0)
        {
            if (time.Now < until)
            {
                time.After(TimeSpan.FromMilliseconds(100), () => LoseThree(until));
            }

            return;
        }

        int zone = random.Next(3), more = ((2 * zone) + random.Next(2, 6)) % nodes.Count;
        foreach (var node in nodes.Where(n => n.Zone == zone || n.Index == more))
        {
            node.Wipe();
            time.After(TimeSpan.FromMilliseconds(random.Next(2000)), () => start(node));
        }

        processes.Probes.Reach(Goal.ZoneAndOneLost);
    }
}
