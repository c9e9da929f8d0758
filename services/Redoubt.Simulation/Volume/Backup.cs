using Redoubt.Protocol.V1;

namespace Redoubt.Simulation.Volume;

/// <summary>Snapshots of all storage disks, taken at one time.</summary>
/// <param name="Disks">By copy.</param>
/// <param name="Configuration">The newest that had been issued.</param>
/// <param name="UndoTruth">Takes back what clients were told since.</param>
internal sealed record Backup(IReadOnlyList<DiskSnapshot> Disks, VolumeConfiguration? Configuration, Action UndoTruth);
