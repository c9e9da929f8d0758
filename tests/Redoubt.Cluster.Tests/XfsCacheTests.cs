using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>
/// XFS reports a hole as data once it was read inside an unwritten extent. It makes such extents around a write to a reflinked block, and
/// under an extent size hint. No answer may depend on that.
/// </summary>
public sealed class XfsCacheTests : IDisposable
{
    private const string Rows = "SELECT count(*) || ' ' || sum(id) FROM t";
    private const string Right = "300000 45000150000";

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-xfs-").FullName;
    private bool _isMounted;

    private string Disk => Path.Combine(_folder, "disk");

    [Theory]
    [InlineData(0)]
    [InlineData(256)]
    public async Task No_row_is_lost_after_a_copy_with_reflinks_or_with_an_extent_size_hint(int hintBlocks)
    {
        SmallDisks.RequireMounts();
        Assert.SkipUnless(File.Exists("/sbin/mkfs.xfs"), "xfsprogs is not installed");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: paths => Mount(paths, hintBlocks));
        await cluster.ExecuteAsync(
            "CREATE TABLE t WITH (autovacuum_enabled = off) AS SELECT id, repeat('x', 100) AS pad FROM generate_series(1, 300000) id");
        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal(60000, await cluster.QueryAsync<long>("SELECT count(*) FROM (SELECT FROM t LIMIT 60000) part"));

        await cluster.DrillAsync("stop", "compute");
        SmallDisks.Run("cp", "-a", "--reflink=always", Path.Combine(Disk, "compute"), Path.Combine(Disk, "backup"));
        await cluster.DrillAsync("start", "compute");

        // Read-ahead has left out every 256th page.
        await cluster.ExecuteAsync(
            "UPDATE t SET pad = 'y' WHERE ctid = ANY (ARRAY(SELECT format('(%s,1)', b)::tid FROM generate_series(257, 5000, 256) b))");
        await cluster.ExecuteAsync("CHECKPOINT");
        Assert.Equal(Right, await cluster.QueryAsync<string>(Rows));
        await cluster.ExecuteAsync("VACUUM FULL t");
        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal(Right, await cluster.QueryAsync<string>(Rows));
        Assert.DoesNotContain("is damaged", cluster.LogOf("compute"), StringComparison.Ordinal);
    }

    public void Dispose()
    {
        if (_isMounted)
        {
            SmallDisks.Run("umount", "-l", Disk);
        }

        Directory.Delete(_folder, recursive: true);
    }

    private void Mount(ClusterPaths paths, int hintBlocks)
    {
        string image = Path.Combine(_folder, "image");
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);
        SmallDisks.Run("truncate", "--size=4G", image);
        string[] hint = hintBlocks > 0 ? ["-d", $"extszinherit={hintBlocks}"] : [];
        SmallDisks.Run("/sbin/mkfs.xfs", ["-q", "-m", "reflink=1", .. hint, image]);
        SmallDisks.Run("mount", "-o", "loop", image, Directory.CreateDirectory(Disk).FullName);
        _isMounted = true;
        Directory.CreateSymbolicLink(paths.Process("compute"), Directory.CreateDirectory(Path.Combine(Disk, "compute")).FullName);
    }
}
