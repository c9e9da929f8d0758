using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;

namespace Redoubt.Simulation.Volume;

/// <summary>
/// Checks after every event that a write quorum of the newest configuration's members has all WAL that a writer has acknowledged or
/// recovered, or that a snapshot has pinned. It reads the disks and counts by itself, without the production quorum code.
/// </summary>
internal sealed class DurabilityWatch(
    VolumeShape shape, StorageNodes processes, Issuer issuer, Truth truth, string volume = StorageNodes.Root)
{
    public void Look()
    {
        for (int group = 0; group < shape.Groups; group++)
        {
            var (end, epoch) = truth.Durable(group);
            if (end < VdlRecovery.FirstRecord)
            {
                continue;
            }

            int holders = 0;
            for (int copy = 0; copy < shape.Copies && holders < shape.WriteQuorum; copy++)
            {
                holders += HoldsOrIsExcused(issuer.Newest!.Members[copy].Disks[group], group, end, epoch) ? 1 : 0;
            }

            if (holders < shape.WriteQuorum)
            {
                var held = processes.All.Select(node => $"process {node.Number} has {node.Holding(group, volume).Scl:X}");
                throw new SimulationException(
                    $"{volume} group {group} is called durable up to {end:X}, which {holders} members of configuration "
                    + $"{issuer.Newest!.Generation} have: {string.Join(", ", held)}");
            }
        }
    }

    /// <summary>A disk that the schedule has lost or damaged is what the spare copies are for.</summary>
    private bool HoldsOrIsExcused(string disk, int group, ulong end, ulong epoch)
    {
        // Search the newest process first: a snapshot of a retired process's disk may have been put back into its successor.
        for (int i = processes.All.Count - 1; i >= 0; i--)
        {
            var node = processes.All[i];
            if (node.DiskIds[group] == disk)
            {
                return node.MayLack(volume) || (node.Holding(group, volume) is var (scl, truncation) && scl >= end && truncation >= epoch);
            }
        }

        return true;
    }
}
