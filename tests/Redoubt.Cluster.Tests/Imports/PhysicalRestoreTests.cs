using Redoubt.Local.Clusters;
using Redoubt.Local.Snapshots;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>The archive of a physical import begins before the cutover.</summary>
public sealed class PhysicalRestoreTests : IDisposable
{
    private const string Now = "SELECT clock_timestamp()::text";
    private readonly DirectoryInfo _archive = Directory.CreateTempSubdirectory("redoubt-archive-");

    public void Dispose() => _archive.Delete(recursive: true);

    [Fact]
    public async Task A_users_snapshot_stops_the_import_and_that_of_an_unfinished_base_backup_does_not()
    {
        await using var rig = await PhysicalRig.StartAsync();
        await rig.UpAsync();
        await rig.SucceedAsync("snapshot", "create", "mine");
        Assert.Contains("has snapshots", await rig.FailAsync("import", "start", "--physical", "--from", rig.Source.Uri()));
        await rig.SucceedAsync("snapshot", "delete", "mine");

        // Without an archive, nothing finishes that backup.
        using (var client = await SnapshotClient.OpenAsync(rig.Paths, default))
        {
            await client.CreateAsync("archive-0", of: "", "the archive, until a base is written", default);
            Assert.Single(await client.ListAsync(default));
        }

        await rig.ImportAsync();
        await rig.CaughtUpAsync();
    }

    [Fact]
    public async Task A_restore_in_place_refuses_a_time_before_the_cutover_and_takes_one_before_the_first_write()
    {
        string url = $"file://{_archive.FullName}";
        await using var rig = await PhysicalRig.StartAsync();
        await rig.Source.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        await rig.SucceedAsync("up", "--copies", "1", "--archive", url, "--port", Commands.FreePort(), "--detach");
        await rig.ImportAsync();
        await rig.CaughtUpAsync();
        string bases = Path.Combine(_archive.FullName, $"{ClusterSpec.Load(rig.Paths.Spec)!.Volume}", "base");
        await Wait.UntilAsync("a base backup", () => Directory.Exists(bases) && Directory.EnumerateFiles(bases, "*-0").Any());
        await rig.Source.ExecuteAsync("INSERT INTO t VALUES (2)");
        string before = await rig.Source.QueryAsync<string>(Now);
        await rig.SucceedAsync("import", "cutover");
        string after = (await rig.SqlAsync(Now))!;
        await rig.SqlAsync("DELETE FROM t");

        Assert.Contains("before the cutover", await rig.FailAsync("restore", "--in-place", "--to-time", before, "--detach"));
        Assert.Equal("0", await rig.SqlAsync("SELECT count(*)::text FROM t"));

        await rig.SucceedAsync("restore", "--in-place", "--to-time", after, "--detach");
        Assert.Equal("2", await rig.SqlAsync("SELECT count(*)::text FROM t"));
    }
}
