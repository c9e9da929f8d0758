namespace Redoubt.Simulation.Fleets;

/// <summary>A volume of a <see cref="Fleet"/>.</summary>
/// <param name="Bytes">The size of one copy. The quota is also for one copy.</param>
/// <param name="Nodes">Where each copy is, by index.</param>
internal sealed record FleetVolume(string Id, long Bytes, long QuotaBytes, string[] Nodes);
