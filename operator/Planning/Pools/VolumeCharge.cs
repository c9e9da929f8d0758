using System.Collections.Immutable;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>
/// What one volume counts against its namespace's limit. All its copies count from the first one on, so a volume is admitted or grown whole
/// or not at all, and a lost copy keeps its space.
/// </summary>
/// <param name="Quota">Bytes of its largest copy.</param>
/// <param name="Copies">How many copies it shall have.</param>
/// <param name="Disks">The places that it has on the nodes. They count if there are more of them than copies.</param>
internal sealed record VolumeCharge(long Quota, int Copies, ImmutableHashSet<string> Disks)
{
    public static VolumeCharge None { get; } = new(0, 0, []);

    public decimal Bytes => (decimal)Quota * Math.Max(Copies, Disks.Count);

    /// <param name="disk">Null for a disk that its successor will replace.</param>
    public VolumeCharge With(string? disk, long quota, int copies) =>
        new(Math.Max(Quota, quota), Math.Max(Copies, copies), disk is null ? Disks : Disks.Add(disk));
}
