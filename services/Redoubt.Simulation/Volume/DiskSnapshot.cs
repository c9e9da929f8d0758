using Redoubt.Simulation.Machine;

namespace Redoubt.Simulation.Volume;

/// <summary>A storage disk as it was, and what the schedule knew of it then.</summary>
/// <param name="DiskIds">By group.</param>
/// <param name="Held">By group: the root's WAL.</param>
/// <param name="IsDamaged">It was not known to be whole.</param>
/// <param name="UndoBranches">Takes back what the schedule has learned of its branches since.</param>
internal sealed record DiskSnapshot(
    DiskImage Image, string[] DiskIds, (ulong Scl, ulong TruncationEpoch)[] Held, bool IsDamaged, Action UndoBranches);
