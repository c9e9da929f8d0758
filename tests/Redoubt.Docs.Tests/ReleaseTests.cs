using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Prometheus;
using Redoubt.Compute.Life;
using Redoubt.Control.Values;
using Redoubt.Operator.Runtime;
using Redoubt.Storage;

namespace Redoubt.Docs.Tests;

/// <summary>What cannot be derived from the version in Directory.Build.props, or from the list of packages, agrees with them.</summary>
public sealed partial class ReleaseTests
{
    private static readonly string Version = ProductVersion.Current;

    [Fact]
    public void The_chart_and_the_changelog_have_the_version_of_the_programs()
    {
        var chart = Repository.ReadYaml("charts/redoubt/Chart.yaml");
        Assert.Equal((Version, Version), (chart["version"].ToString(), chart["appVersion"].ToString()));
        var releases = File.ReadLines(Repository.PathOf("CHANGELOG.md")).Where(line => line is ['#', '#', ..] and not "## Unreleased");
        Assert.Equal($"## {Version}", releases.First());
    }

    [Fact]
    public void The_manual_names_the_files_and_images_of_this_version()
    {
        var named = Directory.EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories)
            .Append(Repository.PathOf("README.md"))
            .SelectMany(page => FileOrImage().Matches(File.ReadAllText(page)).Select(found => (page, version: found.Groups[1].Value)))
            .ToList();
        Assert.NotEmpty(named);
        Assert.All(named, found => Assert.Equal(Version, found.version));
    }

    [Fact]
    public async Task Every_server_reports_the_version_as_a_metric()
    {
        var operatorRegistry = Metrics.NewCustomRegistry();
        _ = new OperatorMetrics(operatorRegistry);
        (string, CollectorRegistry)[] servers =
        [
            ("operator", operatorRegistry),
            ("storage", new NodeMetrics().Registry),
            ("compute", new AgentMetrics(new AgentStatus(), dataDir: "").Registry),
        ];
        foreach (var (name, registry) in servers)
        {
            using var scrape = new MemoryStream();
            await registry.CollectAndExportAsTextAsync(scrape);
            string text = Encoding.UTF8.GetString(scrape.ToArray());
            Assert.Contains($"\nredoubt_{name}_build_info{{version=\"{Version}\"}} 1\n", text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("Redoubt.Cli")]
    [InlineData("Redoubt.Compute")]
    [InlineData("Redoubt.Gateway")]
    [InlineData("Redoubt.Operator")]
    [InlineData("Redoubt.Storage")]
    [InlineData("Redoubt.Stream")]
    [InlineData("Redoubt.Tools")]
    [InlineData("kubectl-redoubt")]
    public void The_third_party_notices_name_every_package_that_is_shipped(string program)
    {
        string[] words = File.ReadAllText(Repository.PathOf("packaging/THIRD-PARTY-NOTICES.txt")).Split([' ', ',', '\n']);
        var dependencies = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.deps.json")))!;
        var shipped = dependencies["targets"]!.AsObject().Single().Value!.AsObject()
            .Where(library => (string?)dependencies["libraries"]![library.Key]!["type"] == "package")
            .Where(library => library.Value!["runtime"] is not null || library.Value["runtimeTargets"] is not null)
            .Select(library => library.Key.Split('/')[0])
            .ToList();
        Assert.NotEmpty(shipped);
        Assert.Empty(shipped.Except(words));
    }

    [GeneratedRegex(@"\bredoubt(?:-compute)?[-.:](\d+\.\d+\.\d+)")]
    private static partial Regex FileOrImage();
}
