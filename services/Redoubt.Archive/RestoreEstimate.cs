namespace Redoubt.Archive;

/// <summary>Estimates how long a restore to the end of an archive takes until the cluster answers queries.</summary>
/// <param name="Objects">Log objects after the newest base backup, in all groups.</param>
/// <param name="LogBytes">Bytes of WAL after it.</param>
/// <param name="Latency">Measured time of one request for a small object.</param>
public sealed record RestoreEstimate(long Objects, long LogBytes, TimeSpan Latency)
{
    /// <summary>The rate at which one copy with a CPU of its own applies WAL (docs/reference/benchmarks.md).</summary>
    private const double LogBytesPerSecond = 100e6;
    private const double CpuSecondsPerObject = 0.0002;
    private const double StartSeconds = 2;

    /// <summary>Requests that wait for each other: manifests, and the pages that PostgreSQL reads as it starts.</summary>
    private const int SerialRequests = 50;
    private const int Samples = 3;

    /// <summary>Copies that restore on this machine and so share its CPUs. 1: each copy has a machine of its own.</summary>
    public int LocalCopies { get; init; } = 1;

    public double Seconds => StartSeconds + ((SerialRequests + ((double)Objects / ReadAhead.Default.Requests)) * Latency.TotalSeconds)
        + (((LogBytes / LogBytesPerSecond) + (Objects * CpuSecondsPerObject)) * CopiesPerCpu);

    /// <summary>The estimate as status shows it, rounded up.</summary>
    public long WholeSeconds => (long)Math.Ceiling(Seconds);

    private double CopiesPerCpu => Math.Max(1, (double)LocalCopies / Environment.ProcessorCount);

    /// <summary>Lists one group's log after a base backup and times a few reads. Assumes that the other groups are similar.</summary>
    /// <exception cref="ArchiveException">Log is missing or damaged.</exception>
    public static async Task<RestoreEstimate> MeasureAsync(
        VolumeArchive archive, BaseManifest start, TimeProvider time, CancellationToken cancellation)
    {
        long objects = 0;
        ulong at = start.At;
        ListedLog? smallest = null;
        await foreach (var listed in LogChain.ListAsync(archive, start.Group, start.GroupEnd, cancellation).ConfigureAwait(false))
        {
            objects++;
            at = Math.Max(at, listed.Piece.At);
            smallest = smallest?.Length < listed.Length ? smallest : listed;
        }

        var latencies = new TimeSpan[Samples];
        for (int i = 0; i < Samples; i++)
        {
            long began = time.GetTimestamp();
            Task read = smallest is { Length: < 64 << 10 } small
                ? archive.TryReadLogAsync(small.Piece, cancellation)
                : archive.ListLogAsync(start.Group, LogObject.Before(start.Group, ulong.MaxValue), cancellation)
                    .AnyAsync(cancellation).AsTask();
            await read.ConfigureAwait(false);
            latencies[i] = time.GetElapsedTime(began);
        }

        return new RestoreEstimate(objects * start.Groups, (long)(at - start.At), latencies.Order().ElementAt(Samples / 2));
    }
}
