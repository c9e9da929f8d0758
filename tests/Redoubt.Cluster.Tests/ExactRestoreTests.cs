using Npgsql;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>Restores to a time, across in-place restores and with a manifest, and followers of archives that stand still.</summary>
public sealed class ExactRestoreTests : IAsyncDisposable
{
    private const string Rows = "SELECT string_agg(i::text, ',' ORDER BY i) FROM t";
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-exact-").FullName;

    public ExactRestoreTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Archive => $"file://{_home}/archive";

    private string Source => Path.Combine(_home, "shop");

    private string Made => Path.Combine(_home, "made");

    public async ValueTask DisposeAsync()
    {
        await StopAsync(Directory.GetDirectories(_home));

        Directory.Delete(_home, recursive: true);
    }

    [Fact]
    public async Task A_time_before_DROP_DATABASE_and_one_after_the_last_commit_are_restored_with_a_manifest()
    {
        var source = await ArchivedSource.CopyToAsync(_home);

        string manifest = Path.Combine(_home, "made.yaml");
        await File.WriteAllTextAsync(manifest, $$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: made}
            spec:
              postgres: {parameters: {work_mem: 9MB} }
            """);
        const string Seen = """
            SELECT current_setting('work_mem') || coalesce((SELECT ' ' || datconnlimit FROM pg_database WHERE datname = 'orders'), '')
            """;
        foreach (var (time, seen) in ((string, string)[])[(source.BeforeDrop, "9MB -1"), (source.AfterDrop, "9MB")])
        {
            await SucceedAsync(
                "restore", "-f", manifest, "--from", Archive, "--to-time", time, "--as-dir", Made, "--port", FreePort(), "--detach");
            Assert.Equal(seen, await ExecuteAsync(await UriAsync(Made), Seen));
            await SucceedAsync("down", "--dir", Made, "--destroy");
        }

        var late = await RunAsync("restore", "-f", manifest, "--from", Archive, "--to-time", "now", "--as-dir", Made, "--detach");
        Assert.Equal((1, false), (late.ExitCode, Path.Exists(Made)));
        Assert.Contains("known to be complete only until", late.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restores_go_across_an_in_place_restore_and_a_follower_says_that_it_does_not()
    {
        string uri = await ClusterTemplate.UpAsync(Source, copies: 1, groups: 1, "--archive", Archive);
        await Archives.BegunAsync(Source);
        await ExecuteAsync(uri, "CREATE TABLE t AS SELECT 1 i");
        string first = await NowAsync(uri);
        await ExecuteAsync(uri, "INSERT INTO t VALUES (2)");
        string second = await NowAsync(uri);
        await SucceedAsync("restore", "--from", Archive, "--follow", "--as", "made", "--as-dir", Made, "--port", FreePort(), "--detach");

        // The cluster is quiet, so only its heartbeat says that the archive reaches this time.
        await SucceedAsync("restore", "--in-place", "--dir", Source, "--to-time", second, "--detach");
        await ExecuteAsync(uri, "INSERT INTO t VALUES (3)");
        Assert.Equal("1,2,3", await ExecuteAsync(uri, Rows));
        var refused = await RunAsync("promote", "--dir", Made);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("shop was restored in place", refused.Error, StringComparison.Ordinal);
        await TestCluster.UntilAsync(async () => (await ClusterStatusAsync(Made)).Phase == "Degraded", "the follower to say it");
        await SucceedAsync("promote", "--dir", Made, "--force");

        await HydratedAsync(Source);
        string current = (await JsonAsync("archive", "status", "--dir", Source, "-o", "json")).GetProperty("volume").GetString()!;
        Assert.Equal(current, (await JsonAsync("archive", "status", "--to", Archive, "-o", "json")).GetProperty("volume").GetString());
        await SucceedAsync("restore", "--in-place", "--dir", Source, "--to-time", first, "--detach");
        Assert.Equal("1", await ExecuteAsync(uri, Rows));
    }

    [Fact]
    public async Task A_follower_of_an_archive_without_a_checkpoint_answers_goes_on_and_can_be_promoted()
    {
        await ArchivedSource.CopyToAsync(_home);

        // Without its log the archive is its first base backup.
        string log = Path.Combine(Directory.GetDirectories(Path.Combine(_home, "archive")).Single(), "log");
        string aside = Path.Combine(_home, "log"), promoted = Path.Combine(_home, "promoted");
        Directory.Move(log, aside);
        await Task.WhenAll(((string[])[Made, promoted]).Select(folder => SucceedAsync(
            "restore", "--from", Archive, "--follow", "--as", "made", "--as-dir", folder, "--port", FreePort(), "--detach")));
        string uri = await UriAsync(Made);
        Assert.Equal(true, await ExecuteAsync(uri, "SELECT pg_is_in_recovery() AND to_regclass('t') IS NULL"));

        // The heartbeat tells that there was more, so this is no end. Without it, the archive is one whose cluster died early.
        Assert.Contains("lacks the WAL", (await RunAsync("promote", "--dir", promoted)).Error, StringComparison.Ordinal);
        Assert.Equal(true, await ExecuteAsync(await UriAsync(promoted), "SELECT pg_is_in_recovery()"));
        File.Delete(Path.Combine(Path.GetDirectoryName(log)!, "heartbeat"));
        await DrillAsync(promoted, "stop", "storage-0");
        Assert.Contains("no write quorum", (await RunAsync("promote", "--dir", promoted)).Error, StringComparison.Ordinal);
        await DrillAsync(promoted, "start", "storage-0");
        await TestCluster.UntilAsync(async () => (await ClusterStatusAsync(promoted)).Phase == "Ready", "its storage");
        await SucceedAsync("promote", "--dir", promoted);
        await ExecuteAsync(await UriAsync(promoted), "CREATE TABLE t (i int)");

        Directory.Move(aside, log);
        await TestCluster.UntilAsync(
            async () =>
            {
                try
                {
                    return "1".Equals(await ExecuteAsync(uri, Rows));
                }
                catch (NpgsqlException)
                {
                    return false;
                }
            },
            "the follower to go on");
    }

    private static async Task<string> NowAsync(string uri) => (string)(await ExecuteAsync(uri, "SELECT clock_timestamp()::text"))!;
}
