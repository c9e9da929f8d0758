using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage.Segments;

namespace Redoubt.Simulation.Volume;

/// <summary>Snapshots of all storage disks, taken at one time.</summary>
/// <param name="Disks">By copy.</param>
/// <param name="UndoTruth">Takes back what clients were told since.</param>
internal sealed record Backup(IReadOnlyList<DiskSnapshot> Disks, Action UndoTruth)
{
    /// <summary>The newest configuration on these disks. The issuer may have had a newer one, which no copy had heard of yet.</summary>
    public VolumeConfiguration? Configuration => Disks
        .SelectMany(disk => disk.DiskIds.Select((_, group) =>
            SegmentFile.Read(new SimulatedDisk(disk.Image, new Random(0)), $"/data/group-{group}")?.Configuration))
        .MaxBy(stored => stored?.Generation)?.ToMessage();
}
