namespace Redoubt.Simulation.Fleets;

/// <summary>A volume of a <see cref="Fleet"/>.</summary>
/// <param name="Bytes">Of one copy.</param>
/// <param name="QuotaBytes">Of one copy.</param>
/// <param name="Nodes">Where each copy is, by index.</param>
internal sealed record FleetVolume(string Id, long Bytes, long QuotaBytes, string[] Nodes);
