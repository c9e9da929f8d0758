using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Shared;

/// <summary>Configurations for tests that need no issuer.</summary>
internal static class TestConfigurations
{
    /// <summary>Generation 1, in which copy N is disk <c>dN</c> in every group.</summary>
    public static VolumeConfiguration First(VolumeShape shape) =>
        new() { Generation = 1, Members = { Enumerable.Range(0, shape.Copies).Select(copy => Member(copy, $"d{copy}", shape.Groups)) } };

    /// <summary>The joint configuration in which a disk is to replace the member of a copy.</summary>
    public static VolumeConfiguration Joint(this VolumeConfiguration before, int copy, string disk) => new()
    {
        Generation = before.Generation + 1,
        Members = { before.Members },
        Next = { before.Members.Select(m => m.Copy == copy ? Member(copy, disk, m.Disks.Count) : m) },
    };

    /// <summary>The configuration that ends a joint one with its next set.</summary>
    public static VolumeConfiguration Finished(this VolumeConfiguration joint) =>
        new() { Generation = joint.Generation + 1, Members = { joint.Next } };

    /// <summary>The configuration that ends a joint one with its old set.</summary>
    public static VolumeConfiguration GivenUp(this VolumeConfiguration joint) =>
        new() { Generation = joint.Generation + 1, Members = { joint.Members } };

    /// <summary>The vote of a disk under a configuration.</summary>
    public static Vote VoteOf(this VolumeConfiguration configuration, string disk) =>
        new() { Disk = disk, Generation = configuration.Generation };

    /// <summary>The next generation: even copies hold shard 0, and odd ones shard 1.</summary>
    public static VolumeConfiguration InTwoShards(this VolumeConfiguration full) =>
        new() { Generation = full.Generation + 1, Members = { full.Members.Select(m => m.With(Partitions.Shards[(int)m.Copy % 2])) } };

    private static ConfigurationMember Member(int copy, string disk, int groups) =>
        new() { Copy = (uint)copy, Disks = { Enumerable.Repeat(disk, groups) } };
}
