using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>A <see cref="Sighting"/> as files and ConfigMaps hold it.</summary>
public sealed record StoredSighting(uint Group, string Disk, ulong Run, ulong Version)
{
    public static StoredSighting Of(Sighting sighting) => new(sighting.Group, sighting.Disk, sighting.Run, sighting.Version);

    public Sighting ToMessage() => new() { Group = Group, Disk = Disk, Run = Run, Version = Version };
}
