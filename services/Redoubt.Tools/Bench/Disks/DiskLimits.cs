namespace Redoubt.Tools.Bench.Disks;

/// <summary>What a cloud volume allows. The kernel applies each limit to reads and to writes separately.</summary>
/// <param name="Iops">Requests a second; null: any number.</param>
/// <param name="Mbps">10^6 bytes a second; null: any number.</param>
internal sealed record DiskLimits(int? Iops = null, int? Mbps = null)
{
    public static DiskLimits None { get; } = new();

    public long? BytesPerSecond => Mbps * 1_000_000L;
}
