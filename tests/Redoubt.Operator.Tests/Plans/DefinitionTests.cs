using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Operator.Reconcile;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>Which definitions on the server an operator replaces with its own.</summary>
public sealed class DefinitionTests
{
    private const string Clusters = "databaseclusters.redoubt.dev.yaml";

    [Theory]
    [InlineData("default: Retain", "default: Delete")]
    [InlineData("enum: [Preferred, Required]", "enum: [Preferred]")]
    [InlineData("size() <= 40", "size() <= 30")]
    [InlineData("jsonPath: .status.epoch", "jsonPath: .status.vdl")]
    [InlineData("shortNames: [dbc]", "shortNames: [db]")]
    [InlineData("maxItems: 6", "minItems: 6")]
    [InlineData("segmentsReady:", "segments2:")]
    public void Any_difference_is_replaced_unless_its_revision_is_higher(string ours, string theirs)
    {
        string manifest = Manifest(Clusters);
        Assert.Contains(ours, manifest, StringComparison.Ordinal);
        var server = Parse(manifest.Replace(ours, theirs, StringComparison.Ordinal));
        Assert.True(IsOutdated(server, manifest));
        server["metadata"]!["annotations"]![Definitions.RevisionAnnotation] = $"{Revision(server) + 1}";
        Assert.False(IsOutdated(server, manifest));
    }

    [Fact]
    public void A_definition_with_more_fields_is_left_alone_whatever_its_revision()
    {
        var server = Parse(Manifest(Clusters));
        server["metadata"]!.AsObject().Remove("annotations");
        server["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["spec"]!["properties"]!["more"] = new JsonObject();
        Assert.False(IsOutdated(server, Manifest(Clusters)));
    }

    [Fact]
    public void A_definition_that_has_changed_since_the_last_release_has_a_higher_revision_and_replaces_it()
    {
        string chart = Directory.GetFiles(Repository.PathOf("tests", "releases"), "redoubt-*.tgz").Single();
        using var tar = new TarReader(new GZipStream(File.OpenRead(chart), CompressionMode.Decompress));
        int compared = 0;
        while (tar.GetNextEntry() is { } entry)
        {
            if (entry.DataStream is not null && entry.Name.Contains("/crds/", StringComparison.Ordinal))
            {
                string manifest = Manifest(Path.GetFileName(entry.Name));
                var (released, now) = (Parse(new StreamReader(entry.DataStream).ReadToEnd()), Parse(manifest));
                bool changed = !JsonNode.DeepEquals(released, now);
                Assert.True(!changed || Revision(now) > Revision(released), $"raise {Definitions.RevisionAnnotation} in {entry.Name}");
                Assert.Equal((changed, false), (IsOutdated(released, manifest), IsOutdated(now, manifest)));
                compared++;
            }
        }

        Assert.NotEqual(0, compared);
    }

    private static string Manifest(string file) => File.ReadAllText(Repository.PathOf("crds", file));

    private static JsonNode Parse(string manifest) => YamlText.ReadAll(manifest).Single();

    private static bool IsOutdated(JsonNode server, string manifest) =>
        Definitions.IsOutdated(JsonSerializer.SerializeToElement(server), manifest);

    private static int Revision(JsonNode definition) =>
        int.Parse((string?)definition["metadata"]!["annotations"]?[Definitions.RevisionAnnotation] ?? "0", CultureInfo.InvariantCulture);
}
