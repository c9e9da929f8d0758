using System.Diagnostics;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>The compute's disk is a small, full ext4 that cgroup v1 throttles.</summary>
public sealed class SlowCacheDiskTests : IDisposable
{
    private const string WriteLimit = "/sys/fs/cgroup/blkio/blkio.throttle.write_bps_device";

    /// <summary>The WAL that this load leaves dirty takes this disk longer.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(15);

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-slow-").FullName;
    private string? _device;

    private string Disk => Path.Combine(_folder, "disk");

    [Fact]
    public async Task No_commit_waits_for_the_disk_during_a_load()
    {
        SmallDisks.RequireMounts();
        Assert.SkipUnless(File.Exists(WriteLimit), "This machine has no cgroup v1.");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: Mount);
        await cluster.ExecuteAsync("CREATE TABLE beat (i int)");
        await cluster.ExecuteAsync("CREATE TABLE filler AS SELECT i, repeat('x', 800) FROM generate_series(1, 450000) i");
        await cluster.ExecuteAsync("SELECT count(*) FROM filler; CHECKPOINT");
        string started = await cluster.QueryAsync<string>("SELECT pg_postmaster_start_time()::text");
        SmallDisks.Run("sync", "--file-system", Disk);
        Limit(bytesPerSecond: 1 << 20);
        try
        {
            var load = LoadAsync();
            while (!load.IsCompleted)
            {
                long began = Stopwatch.GetTimestamp();
                await cluster.ExecuteAsync("INSERT INTO beat VALUES (1)");
                Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, Stall);
                await Task.WhenAny(load, Task.Delay(100, TestContext.Current.CancellationToken));
            }

            await load;
        }
        finally
        {
            Limit(bytesPerSecond: 0);
        }

        Assert.Equal(started, await cluster.QueryAsync<string>("SELECT pg_postmaster_start_time()::text"));
        Assert.Equal(50_000, await cluster.QueryAsync<long>("SELECT count(*) FROM t0"));

        async Task LoadAsync()
        {
            for (int table = 0; table < 4; table++)
            {
                await cluster.ExecuteAsync($"CREATE TABLE t{table} AS SELECT i, repeat('x', 800) FROM generate_series(1, 50000) i");
                await cluster.ExecuteAsync("CHECKPOINT");
            }
        }
    }

    public void Dispose()
    {
        if (_device is not null)
        {
            SmallDisks.Run("umount", "-l", Disk);
        }

        Directory.Delete(_folder, recursive: true);
    }

    private void Limit(long bytesPerSecond) => File.WriteAllText(WriteLimit, $"{_device} {bytesPerSecond}");

    private void Mount(ClusterPaths paths)
    {
        string image = Path.Combine(_folder, "image");
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);
        SmallDisks.Run("truncate", "--size=400M", image);
        SmallDisks.Run("/sbin/mkfs.ext4", "-q", "-m", "0", "-b", "4096", "-E", "lazy_itable_init=0", image);
        SmallDisks.Run("mount", "-o", "loop,noatime", image, Directory.CreateDirectory(Disk).FullName);
        _device = File.ReadLines("/proc/self/mountinfo").Select(line => line.Split(' ')).Single(mount => mount[4] == Disk)[2];
        Directory.CreateSymbolicLink(paths.Process("compute"), Directory.CreateDirectory(Path.Combine(Disk, "compute")).FullName);
    }
}
