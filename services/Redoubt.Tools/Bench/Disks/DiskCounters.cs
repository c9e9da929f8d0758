namespace Redoubt.Tools.Bench.Disks;

/// <summary>Requests and bytes of a block device.</summary>
internal readonly record struct DiskCounters(long Reads, long Writes, long BytesWritten)
{
    public static DiskCounters operator -(DiskCounters a, DiskCounters b) =>
        new(a.Reads - b.Reads, a.Writes - b.Writes, a.BytesWritten - b.BytesWritten);
}
