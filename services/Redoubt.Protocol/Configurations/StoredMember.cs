using System.Text.Json.Serialization;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>A member of a <see cref="StoredConfiguration"/>.</summary>
/// <param name="Disks">Disk ids, by group.</param>
public sealed record StoredMember(
    IReadOnlyList<string> Disks, [property: JsonConverter(typeof(JsonStringEnumConverter<MemberRole>))] MemberRole Role, string Zone)
{
    /// <summary>The partitions that a partial member should hold.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong Partitions { get; init; }
}
