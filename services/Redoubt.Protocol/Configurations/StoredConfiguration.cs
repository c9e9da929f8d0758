using System.Text.Json.Serialization;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>A <see cref="VolumeConfiguration"/> as files and ConfigMaps hold it: JSON, without addresses.</summary>
/// <param name="Generation">From 1.</param>
/// <param name="Members">By copy.</param>
/// <param name="Next">By copy; empty unless a member is being replaced.</param>
public sealed record StoredConfiguration(ulong Generation, IReadOnlyList<StoredMember> Members, IReadOnlyList<StoredMember> Next)
{
    /// <summary>The last generation that made members of disks that were put back; 0: none did.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Restored { get; init; }

    public static StoredConfiguration Of(VolumeConfiguration configuration) =>
        new(configuration.Generation, [.. configuration.Members.Select(Of)], [.. configuration.Next.Select(Of)])
        {
            Restored = configuration.Restored,
        };

    public VolumeConfiguration ToMessage() => new()
    {
        Generation = Generation,
        Restored = Restored,
        Members = { Members.Select(ToMessage) },
        Next = { Next.Select(ToMessage) },
    };

    private static StoredMember Of(ConfigurationMember member) =>
        new([.. member.Disks], member.Role, member.Zone) { Partitions = member.Partitions };

    private static ConfigurationMember ToMessage(StoredMember member, int copy) =>
        new() { Copy = (uint)copy, Disks = { member.Disks }, Role = member.Role, Zone = member.Zone, Partitions = member.Partitions };
}
