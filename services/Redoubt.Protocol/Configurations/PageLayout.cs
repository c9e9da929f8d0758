using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>Which copies hold which pages. Every copy has all WAL.</summary>
public enum PageLayout
{
    /// <summary>Every copy holds every page.</summary>
    Full,

    /// <summary>Three of six copies hold every page, and the others none.</summary>
    ThreeCopies,

    /// <summary>Three of six copies hold one shard, and the others the other.</summary>
    TwoShards,
}

/// <summary>Reads the assigned and the held partitions from configurations and states.</summary>
public static class PageLayouts
{
    /// <summary>The least number of copies that hold each partition of a divided volume.</summary>
    public const int Holders = 3;

    /// <summary>Only a volume with this many copies, and with one protection group, can be divided.</summary>
    public const int Copies = 6;

    /// <summary>The layout of a spec's <c>pageCopies</c> and <c>pageShards</c>.</summary>
    public static PageLayout Of(int copies, int pageCopies, int pageShards) => pageShards switch
    {
        _ when pageCopies >= copies => PageLayout.Full,
        > 1 => PageLayout.TwoShards,
        _ => PageLayout.ThreeCopies,
    };

    public static string Describe(this PageLayout layout) => layout switch
    {
        PageLayout.Full => "6 page copies",
        PageLayout.ThreeCopies => "3 page copies",
        _ => "3 page copies in 2 shards",
    };

    /// <summary>The partitions that a member should hold.</summary>
    public static Partitions Assigned(this ConfigurationMember member) =>
        member.Role == MemberRole.Full ? Partitions.All : new Partitions(member.Partitions);

    /// <summary>The partitions that a copy should hold; all of them while there is no configuration.</summary>
    public static Partitions AssignedTo(this VolumeConfiguration? configuration, int copy) =>
        configuration is null ? Partitions.All : configuration.Members[copy].Assigned();

    /// <summary>True when some copy should hold less than all pages.</summary>
    public static bool IsDivided(this VolumeConfiguration? configuration) =>
        configuration is not null && configuration.Members.Any(m => m.Role != MemberRole.Full);

    /// <summary>The partitions that a copy's page store really holds.</summary>
    public static Partitions Pages(this SegmentState state) => Partitions.AllBut(state.AbsentPartitions);

    /// <summary>Returns a clone of the member with other partitions assigned.</summary>
    public static ConfigurationMember With(this ConfigurationMember member, Partitions partitions)
    {
        var copy = member.Clone();
        (copy.Role, copy.Partitions) = partitions == Partitions.All ? (MemberRole.Full, 0) : (MemberRole.Partial, partitions.Bits);
        return copy;
    }
}
