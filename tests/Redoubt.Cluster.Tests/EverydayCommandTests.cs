using Redoubt.Local.Clusters;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary><c>uri</c>, <c>psql</c>, <c>logs</c> and <c>replica add --as-of</c> on a cluster that a manifest made.</summary>
[Full]
public sealed class EverydayCommandTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-home-").FullName;

    public EverydayCommandTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Dir => Path.Combine(_home, "shop");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Commands_lead_to_the_manifests_database_and_replicas_keep_their_ports()
    {
        string manifest = Path.Combine(_home, "shop.yaml"), port = FreePort();
        await File.WriteAllTextAsync(manifest, """
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec: {database: {name: orders, owner: clerk}}
            """);
        try
        {
            string uri = $"postgresql://postgres@127.0.0.1:{port}/orders\n";
            string printed = await OnClusterAsync("up", "-f", manifest, "--copies", "1", "--port", port, "--detach");
            Assert.Contains(uri, printed, StringComparison.Ordinal);
            Assert.Equal(uri, await OnClusterAsync("uri"));
            var endpoints = (await JsonAsync("status", "--dir", Dir, "-o", "json")).GetProperty("endpoints");
            Assert.Equal(LocalDatabase.Uri(port), endpoints.GetProperty("primary").GetString());
            Assert.Equal("orders\n", await OnClusterAsync("psql", "--", "-XAtc", "SELECT current_database()"));
            Assert.Equal("postgres\n", await OnClusterAsync("psql", "--", "-d", "postgres", "-XAtc", "SELECT current_database()"));

            await OnClusterAsync("psql", "--", "-Xc", "CREATE TABLE t AS SELECT 1 AS i");
            await OnClusterAsync("snapshot", "create", "yesterday");
            await OnClusterAsync("psql", "--", "-Xc", "UPDATE t SET i = 2");
            await OnClusterAsync("replica", "add", "--as-of", "yesterday");
            Assert.Equal("1\n", await OnClusterAsync("psql", "--replica", "0", "--", "-XAtc", "TABLE t"));
            await OnClusterAsync("replica", "add", "--as-of", "now");
            Assert.Equal("2\n", await OnClusterAsync("psql", "--replica", "1", "--", "-XAtc", "TABLE t"));
            await OnClusterAsync("replica", "remove", "replica-1");

            string replica = await OnClusterAsync("uri", "--replica", "0");
            Assert.StartsWith("shop is stopped;", await OnClusterAsync("down"), StringComparison.Ordinal);
            Assert.Contains("database system is ready", await OnClusterAsync("logs", "compute"), StringComparison.Ordinal);
            await OnClusterAsync("up", "--name", "shop", "--detach");
            Assert.Equal(replica, await OnClusterAsync("uri", "--replica", "0"));
        }
        finally
        {
            await OnClusterAsync("down", "--destroy");
        }
    }

    [Fact]
    public async Task A_replica_of_the_past_that_starts_before_the_copies_waits_for_them()
    {
        try
        {
            await OnClusterAsync("up", "--name", "shop", "--copies", "3", "--groups", "2", "--port", FreePort(), "--detach");
            await OnClusterAsync("psql", "--", "-Xc", "CREATE TABLE t AS SELECT 1 AS i");
            await OnClusterAsync("replica", "add", "--as-of", "now");
            await DrillAsync(Dir, "stop", "storage-1");
            await DrillAsync(Dir, "stop", "storage-2");
            await DrillAsync(Dir, "kill", "replica-0");
            await Wait.UntilAsync(
                "the replica finds too few copies",
                async () => (await OnClusterAsync("logs", "replica-0")).Contains("too few copies", StringComparison.Ordinal));

            await DrillAsync(Dir, "start", "storage-1");
            await Wait.UntilAsync(
                "the replica serves",
                async () => (await RunAsync("psql", "--dir", Dir, "--replica", "0", "--", "-XAtc", "TABLE t")).Output == "1\n");
        }
        finally
        {
            await OnClusterAsync("down", "--destroy");
        }
    }

    private Task<string> OnClusterAsync(params string[] words) =>
        SucceedAsync([.. words.TakeWhile(word => word != "--"), "--dir", Dir, .. words.SkipWhile(word => word != "--")]);
}
