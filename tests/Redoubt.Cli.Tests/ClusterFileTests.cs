using System.Text.Json.Nodes;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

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
        Assert.Equal((5, spec.Peer!.Url, spec.Term!.Primary), (spec.Format, spec.Follows!.Url, $"{spec.Follows.Volume}"));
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
        Assert.Equal(1, (int?)JsonNode.Parse(completed)!["format"]);
    }

    [Fact]
    public void Format_2_has_page_copies_and_shards()
    {
        var read = ClusterSpec.Load(Path.Combine(RepositoryLayout.Root, "tests", "releases", "cluster-format-2", "cluster.json"))!;
        Assert.Equal((3, 2), (read.PageCopies, read.PageShards));
        read.Save(Spec);
        Assert.Equal(2, (int?)JsonNode.Parse(File.ReadAllText(Spec))!["format"]);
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
    [InlineData($$"""{{{Identity}}, "port": 1, "Port": 2}""")]
    public void What_is_no_cluster_file_is_called_damaged(string text)
    {
        File.WriteAllText(Spec, text);
        Assert.Contains("is damaged", Assert.Throws<CliException>(() => ClusterSpec.Load(Spec)).Message, StringComparison.Ordinal);
    }
}
