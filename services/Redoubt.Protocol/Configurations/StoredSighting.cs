using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>A <see cref="Sighting"/> as files and ConfigMaps hold it.</summary>
/// <param name="Version">That the disk has reported.</param>
public sealed record StoredSighting(uint Group, string Disk, ulong Run, ulong Version)
{
    /// <summary>Converts a message.</summary>
    public static StoredSighting Of(Sighting sighting) => new(sighting.Group, sighting.Disk, sighting.Run, sighting.Version);

    /// <summary>Converts to a message.</summary>
    public Sighting ToMessage() => new() { Group = Group, Disk = Disk, Run = Run, Version = Version };
}
