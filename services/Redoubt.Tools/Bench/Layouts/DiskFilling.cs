using Npgsql;
using Redoubt.Control.Status;

namespace Redoubt.Tools.Bench.Layouts;

/// <summary>Fills a cluster on small disks, and records how much it holds when it refuses more rows.</summary>
/// <param name="DataMiB">The size of the committed input of COPY.</param>
/// <param name="PageMiB">The size of the largest page store.</param>
/// <param name="FreeMiB">Free space on the fullest disk.</param>
internal sealed record DiskFilling(double DataMiB, double PageMiB, double FreeMiB)
{
    /// <summary>Each transaction loads the size of a disk divided by this number. That step is the resolution of the result.</summary>
    private const int StepsInDisk = 64;

    /// <summary>Loads a new cluster until it answers SQLSTATE 53100 even after a rest, in which it removes WAL and compacts.</summary>
    public static async Task<DiskFilling> MeasureAsync(BenchOptions options, int diskMiB, CancellationToken cancellation)
    {
        await using var disks = await MemoryDisks.MountAsync(options.Copies, diskMiB);
        await using var cluster = await BenchCluster.StartAsync(options, cancellation, prepare: disks.LinkInto);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, CopyRows.Table, cancellation);
        bool hasRested = false;
        while (true)
        {
            try
            {
                await CopyRows.SendAsync(cluster.ConnectionString, ((long)diskMiB << 20) / StepsInDisk, cancellation);
                await cluster.CatchUpAsync(cancellation);
                hasRested = false;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.DiskFull)
            {
                if (hasRested)
                {
                    return await ResultAsync(cluster, e, cancellation);
                }

                await cluster.Copies.QuietAsync(cancellation);
                hasRested = true;
            }
        }
    }

    private static async Task<DiskFilling> ResultAsync(BenchCluster cluster, PostgresException refusal, CancellationToken cancellation)
    {
        var disks = (await cluster.StatusAsync()).Processes.Where(p => p.Role == ProcessRoles.Storage).Select(p => p.Disk);
        if (disks.MinBy(disk => disk?.Free) is not { } fullest || fullest.Free > fullest.Total / 2)
        {
            throw new CliException(
                $"The load ended before storage was full ({refusal.MessageText})", $"free space for {cluster.Paths.Folder}.");
        }

        const double MiB = 1 << 20;
        long rows = await BenchSql.QueryAsync<long>(cluster.ConnectionString, "SELECT count(*) FROM load", cancellation);
        return new DiskFilling(rows * CopyRows.RowBytes / MiB, cluster.Copies.PageBytes().Max() / MiB, fullest.Free / MiB);
    }
}
