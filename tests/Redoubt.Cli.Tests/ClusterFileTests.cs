using System.Text.Json.Nodes;
using Redoubt.Cli.Tests.Manifests;
using Redoubt.Control.Gateway;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests;

/// <summary>cluster.json of other releases.</summary>
public sealed class ClusterFileTests : IDisposable
{
    private const string Identity = """ "name": "old", "volume": "6ceb23bf-c634-4d9a-a47f-fd39dcddb2f8" """;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-cli-").FullName;

    private string Spec => Path.Combine(_folder, "cluster.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_demoted_cluster_of_format_5_stays_its_peers_standby()
    {
        var spec = ClusterSpec.Load(Path.Combine(RepositoryLayout.Root, "tests", "releases", "cluster-format-5", "cluster.json"))!;
        Assert.Equal((spec.Peer!.Url, spec.Term!.Primary), (spec.Follows!.Url, $"{spec.Follows.Volume}"));
        Assert.Equal([$"{spec.Volume}"], spec.Term.Standbys);
    }

    [Theory]
    [InlineData("")]
    [InlineData(""", "primary": null, "replicas": null, "parameters": null""")]
    public void Every_missing_member_gets_its_default(string more)
    {
        File.WriteAllText(Spec, $"{{{Identity}{more}}}");
        var read = ClusterSpec.Load(Spec)!;
        read.Save(Spec);
        string completed = File.ReadAllText(Spec);
        new ClusterSpec { Name = "old", Volume = read.Volume }.Save(Spec);
        Assert.Equal(File.ReadAllText(Spec), completed);
        Assert.Equal(ClusterFile.Format, (int?)JsonNode.Parse(completed)!["format"]);
    }

    [Fact]
    public void Format_2_has_page_copies_and_shards()
    {
        var read = ClusterSpec.Load(Path.Combine(RepositoryLayout.Root, "tests", "releases", "cluster-format-2", "cluster.json"))!;
        Assert.Equal((3, 2), (read.PageCopies, read.PageShards));
    }

    [Theory]
    [InlineData("cluster-format-1")]
    [InlineData("cluster-format-6")]
    public void Every_setting_is_read_and_those_of_a_manifest_end_with_it(string fixture)
    {
        ClusterSpec.Load(Path.Combine(RepositoryLayout.Root, "tests", "releases", fixture, "cluster.json"))!.Save(Spec);
        var spec = ClusterSpec.Load(Spec)!;
        Assert.Equal(new Dictionary<string, string> { ["work_mem"] = "8MB", ["jit"] = "off" }, spec.Parameters);
        Assert.Equal("host all clerk 127.0.0.1/32 scram-sha-256\nhost all clerk all reject\n", spec.Hba);
        Assert.Equal(
            """{"roles":[{"name":"clerk","login":true,"memberOf":["pg_monitor"]},{"name":"staff","login":false}],"""
                + """
                "databases":[{"name":"app","extensions":["citext"]},{"name":"books","owner":"clerk"}]}
                """,
            spec.Declared);
        Assert.Equal((512, 32, 168, "1d"), (spec.CacheSizeMb, spec.PrefetchMb, spec.ArchiveHours, spec.LoadHistory));
        Assert.Equal(0, spec.Settings!["REDOUBT_CACHE_WARMING"]);
        Assert.Equal(new WindowSettings(7_200_000, 1L << 30, 0), WindowSettings.Of(spec));
        Assert.Equal(6432, spec.GatewayPort);
        Assert.True(spec.Gateway
            is { SleepAfterMs: 300_000, PoolSize: 5, PoolQueueLength: 7, PoolQueueTimeoutMs: 1500, Reads: GatewayReads.ReadOnly });

        // Only the history window came from an option.
        var bare = DesiredSpec.Of(spec, new UpRequest("shop") { Manifest = ManifestReaderTests.Read("{}") });
        Assert.True(bare is { Archive: null, GatewayPort: null, LoadHistory: null, Hba: null, Declared: null, Parameters.Count: 0 });
        Assert.Equal(WindowSettings.Of(spec), WindowSettings.Of(bare));
    }

    [Theory]
    [InlineData("up")]
    [InlineData("status")]
    public async Task A_newer_format_is_refused_and_stays_as_it_is(string command)
    {
        const string Newer = """{"format": 999, "copies": {"of": "another shape"}}""";
        await File.WriteAllTextAsync(Spec, Newer);
        var run = await CommandLine.RunAsync(_folder, command, "--dir", _folder);
        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith($"{Spec} has format 999", Assert.Single(run.Error.Trim().Split('\n')), StringComparison.Ordinal);
        Assert.Equal(Newer, await File.ReadAllTextAsync(Spec));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"name": "old"}""")]
    [InlineData("""{"name": null, "volume": "6ceb23bf-c634-4d9a-a47f-fd39dcddb2f8"}""")]
    [InlineData($$"""{{{Identity}}, "format": "one"}""")]
    [InlineData($$"""{{{Identity}}, "format": 0}""")]
    [InlineData($$"""{{{Identity}}, "cacheSizeMb": "large"}""")]
    [InlineData($$"""{{{Identity}}, "format": 6, "resource": {"spec": []} }""")]
    [InlineData($$"""{{{Identity}}, "port": 1, "Port": 2}""")]
    public void What_is_no_cluster_file_is_called_damaged(string text)
    {
        File.WriteAllText(Spec, text);
        Assert.Contains("is damaged", Assert.Throws<CliException>(() => ClusterSpec.Load(Spec)).Message, StringComparison.Ordinal);
    }
}
