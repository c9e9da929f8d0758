using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>An archive in a folder on a disk of its own, which is unmounted.</summary>
public sealed class ArchiveDiskTests : IAsyncDisposable
{
    private const string Name = "source";
    private readonly CommandClusters _clusters = new();

    private string MountPoint => _clusters.Dir("mount point");

    /// <summary>Through a link, which the list of mounts does not show.</summary>
    private string Archive => $"file://{_clusters.Dir("link")}/archive";

    [Fact]
    public async Task A_deletion_waits_for_a_disk_that_was_unmounted_under_the_running_cluster()
    {
        await StartAsync();
        Unmount();
        await _clusters.SqlAsync(Name, "INSERT INTO t VALUES (2)");
        await Wait.UntilAsync(
            "storage to report the disk", () => _clusters.Logs(Name).Contains("which is not mounted", StringComparison.Ordinal));

        Assert.Empty(Directory.GetFileSystemEntries(MountPoint));
        await RefusedAsync("down", "--destroy");
        Mount();
        await _clusters.OnAsync(Name, "down", "--destroy");

        await SucceedAsync(["restore", "--from", Archive, .. _clusters.As("copy")]);
        Assert.Equal("3", await _clusters.SqlAsync("copy", "SELECT sum(n) FROM t"));
    }

    [Fact]
    public async Task A_cluster_starts_without_that_disk_only_when_it_gives_the_archive_up()
    {
        await StartAsync();
        await _clusters.OnAsync(Name, "down");
        Unmount();

        await RefusedAsync("up", "--archive", Archive + "/", "--detach");
        string refusal = await RefusedAsync("up", "--detach");
        Assert.Empty(Directory.GetFileSystemEntries(MountPoint));

        await History.AdviceTests.FollowAsync(refusal, 0);
        Assert.Equal("1", await _clusters.SqlAsync(Name, "SELECT sum(n) FROM t"));
    }

    public async ValueTask DisposeAsync()
    {
        if (Mounts.IsMountPoint(MountPoint))
        {
            Unmount();
        }

        await _clusters.DisposeAsync();
    }

    private async Task StartAsync()
    {
        SmallDisks.RequireMounts();
        Directory.CreateDirectory(_clusters.Dir("disk"));
        Directory.CreateDirectory(MountPoint);
        Directory.CreateSymbolicLink(_clusters.Dir("link"), MountPoint);
        Mount();
        await _clusters.PlaceAsync(Name);
        await _clusters.OnAsync(Name, "up", "--port", FreePort(), "--archive", Archive, "--detach");
        await _clusters.SqlAsync(Name, "CREATE TABLE t AS SELECT 1 n");
        await _clusters.ArchivedAsync();
    }

    private void Mount() => SmallDisks.Run("mount", "--bind", _clusters.Dir("disk"), MountPoint);

    private void Unmount() => SmallDisks.Run("umount", "--lazy", MountPoint);

    private async Task<string> RefusedAsync(params string[] arguments)
    {
        var run = await RunAsync([.. arguments, "--dir", _clusters.Dir(Name)]);
        Assert.Contains($"{MountPoint}, which is not mounted", run.Error, StringComparison.Ordinal);
        Assert.Equal(1, run.ExitCode);
        return run.Error;
    }
}
