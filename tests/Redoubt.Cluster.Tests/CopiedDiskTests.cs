using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>A second cluster starts from a copy of the disks of one that runs, with the same archive.</summary>
public sealed class CopiedDiskTests
{
    [Fact]
    public async Task Only_one_of_them_adds_to_the_archive()
    {
        await using var clusters = new CommandClusters();
        await clusters.UpSourceAsync("autovacuum: 'off'", version: 17);
        await clusters.SqlAsync("source", "CREATE TABLE t (who text)");

        // While it sleeps, its storage stays the archive's writer, and the copy has all that is archived.
        await clusters.OnAsync("source", "up", "--gateway", "on", "--detach");
        string gateway = (await clusters.StatusAsync("source")).Endpoints!.Gateway!;
        await clusters.ArchivedAsync();
        await clusters.OnAsync("source", "sleep");
        await DrillAsync(clusters.Dir("source"), "stop", "storage-0");
        var twin = new ClusterPaths(clusters.Dir("twin"));
        await clusters.PlaceAsync("twin", postgres: 17);
        Directory.Delete(twin.Process("storage-0"), recursive: true);
        SharedFolders.Copy(Path.Combine(clusters.Dir("source"), "storage-0"), twin.Process("storage-0"));
        await DrillAsync(clusters.Dir("source"), "start", "storage-0");
        await Wait.UntilAsync("the source to write the archive again", async () => (await clusters.StatusAsync("source")).Processes
            .Any(process => process.Segments is [{ Archive: { IsWriter: true, Window: not null } }]));

        await clusters.OnAsync("twin", "up", "--port", FreePort(), "--archive", clusters.Archive, "--detach");
        await clusters.SqlAsync("twin", "INSERT INTO t VALUES ('twin')");
        await Archives.CaughtUpAsync(twin.Folder);
        await StopAsync(twin.Folder);
        string[] archived = Objects();
        await ExecuteAsync(gateway, "INSERT INTO t SELECT 'source' FROM generate_series(1, 100000)");
        await Wait.UntilAsync("a refusal or an upload", () => !Objects().SequenceEqual(archived)
            || clusters.Logs("source").Contains("another cluster has the same volume id", StringComparison.Ordinal));
        Assert.Equal(archived, Objects());

        // A new volume would call itself the successor of the twin's history.
        Assert.Contains("refuses its archive", await ErrorAsync("upgrade", "--postgres", "18"));
        await StopAsync(clusters.Dir("source"));
        Assert.Contains("refuses its archive", await ErrorAsync("restore", "--in-place", "--detach"));
        Assert.Contains("not the cluster's backup", await ErrorAsync("archive", "check"));

        async Task<string> ErrorAsync(params string[] command) => (await RunAsync([.. command, "--dir", clusters.Dir("source")])).Error;

        string[] Objects() =>
            [.. Directory.GetFiles(clusters.Dir("archive"), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
    }
}
