using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>Compares, copies and validates a <see cref="VolumeConfiguration"/>. One that was issued is never changed in place.</summary>
public static class ConfigurationRules
{
    /// <summary>The id of a copy's original disk in a volume of release 33c64ee or older.</summary>
    public static string FirstDisk(int copy) => $"first-{copy}";

    /// <summary>True when a configuration has a higher generation than another; null is older than all.</summary>
    public static bool IsNewerThan(this VolumeConfiguration? configuration, VolumeConfiguration? other) =>
        (configuration?.Generation ?? 0) > (other?.Generation ?? 0);

    /// <summary>The newest configuration that any of the copies has; null if none has one.</summary>
    public static VolumeConfiguration? Newest(IEnumerable<SegmentState> states) =>
        states.Select(s => s.Configuration).MaxBy(c => c?.Generation ?? 0);

    public static VolumeConfiguration WithoutAddresses(this VolumeConfiguration configuration) => configuration.WithAddresses(_ => "");

    public static VolumeConfiguration WithAddresses(this VolumeConfiguration configuration, Func<ConfigurationMember, string> addressOf)
    {
        var copy = configuration.Clone();
        foreach (var member in copy.Members.Concat(copy.Next))
        {
            member.Address = addressOf(member);
        }

        return copy;
    }

    /// <summary>One line for logs and events.</summary>
    public static string Describe(this VolumeConfiguration configuration)
    {
        var members = configuration.Members.Select(m => $"storage-{m.Copy} is disk {string.Join('+', m.Disks)}"
            + (configuration.IsDivided() ? $" with {m.Assigned()}" : ""));
        var changes = configuration.Next.Except(configuration.Members)
            .Select(m => $"storage-{m.Copy} changes to disk {string.Join('+', m.Disks)}");
        string kind = configuration.Restored == configuration.Generation ? " restores the volume from disks that were put back" : "";
        return $"configuration {configuration.Generation}{kind}: {string.Join(", ", configuration.Next.Count == 0 ? members : changes)}";
    }

    /// <summary>Checks a configuration that comes from outside, and throws an <see cref="ArgumentException"/> if it is invalid.</summary>
    public static void Validate(this VolumeConfiguration configuration, VolumeShape shape)
    {
        string? fault = configuration switch
        {
            { Generation: 0 } => "its generation is 0",
            _ when configuration.Restored > configuration.Generation => "it names a later generation as restored",
            _ => FaultOf(configuration.Members, shape) ?? (configuration.Next.Count == 0 ? null : FaultOf(configuration.Next, shape)),
        };
        if (fault is not null)
        {
            throw new ArgumentException($"configuration {configuration.Generation} does not fit a volume of {shape}: {fault}");
        }
    }

    private static bool IsSoundDivision(IList<ConfigurationMember> set, VolumeShape shape) => shape is { Copies: 6, Groups: 1 }
        && Partitions.Shards.All(shard => set.Count(m => m.Assigned().Covers(shard)) >= PageLayouts.Holders
            && set.All(m => m.Assigned().Covers(shard) == m.Assigned().Overlaps(shard)));

    private static string? FaultOf(IList<ConfigurationMember> set, VolumeShape shape)
    {
        var disks = set.SelectMany(m => m.Disks.Select((disk, group) => (Disk: disk, Group: group))).ToList();
        return set switch
        {
            _ when !set.Select(m => (int)m.Copy).SequenceEqual(Enumerable.Range(0, shape.Copies)) =>
                "a set must name each copy once, in order",
            _ when set.Any(m => m.Disks.Count != shape.Groups) => "a member must name one disk for each group",
            _ when disks.Exists(d => d.Disk.Length == 0) || disks.Distinct().Count() < disks.Count => "a disk id is empty or named twice",
            _ when set.Any(m => m.Role is not (MemberRole.Full or MemberRole.Partial)) => "this program knows only full and partial copies",
            _ when set.Any(m => m.Role == MemberRole.Partial) && !IsSoundDivision(set, shape) => "each shard needs three copies of six",
            _ when set.Any(m => m.Address.Length > 0 && !Uri.IsWellFormedUriString(m.Address, UriKind.Absolute)) =>
                "an address is not a URL",
            _ => null,
        };
    }
}
