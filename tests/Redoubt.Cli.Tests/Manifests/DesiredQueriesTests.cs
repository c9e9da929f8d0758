using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests.Manifests;

/// <summary>What the ConfigMaps and Secrets of <c>spec.monitoring</c> make of a local cluster's files.</summary>
public sealed class DesiredQueriesTests : IDisposable
{
    private const string Both = "{customQueriesConfigMap: [{name: team, key: q}], customQueriesSecret: [{name: team, key: q}]}";

    private readonly ClusterPaths _paths = new(Directory.CreateTempSubdirectory("redoubt-queries-").FullName);

    public void Dispose() => Directory.Delete(_paths.Folder, recursive: true);

    [Fact]
    public void The_documents_become_files_and_stay_until_the_spec_drops_them()
    {
        Assert.Equal("", Up(Both, Document("ConfigMap", "data: {q: plain}") + Document("Secret", "data: {q: aGlkZGVu}")));
        Assert.Equal(["plain", "hidden"], Stored("sources")!.Split('\n').Select(Stored));

        string notice = Up(Both, Document("ConfigMap", "data: {q: changed}"));
        Assert.Contains("the Secret team is not in m.yaml, so its stored queries stay in use", notice, StringComparison.Ordinal);
        Assert.Equal(["changed", "hidden"], Stored("sources")!.Split('\n').Select(Stored));

        Assert.Contains("ConfigMap team", Up("{}", Document("ConfigMap", "data: {q: plain}")), StringComparison.Ordinal);
        Assert.Null(Stored("sources"));
    }

    [Theory]
    [InlineData("{customQueriesConfigMap: [{name: team, key: other}]}", "has no text under data.other")]
    [InlineData("{customQueriesConfigMap: [{name: team, key: ../q}]}", "write a key of letters")]
    [InlineData("{customQueriesConfigMap: [{name: team, key: '..'}]}", "write a key of letters")]
    public void A_key_that_is_missing_or_invalid_is_refused(string monitoring, string message)
    {
        var refusal = Assert.Throws<CliException>(() => Up(monitoring, Document("ConfigMap", "data: {q: x}")));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    private static string Document(string kind, string body) => $"---\napiVersion: v1\nkind: {kind}\nmetadata: {{name: team}}\n{body}\n";

    private string? Stored(string path) => SecretFolder.Read(Path.Combine(new SecretFolder(_paths).Queries, path));

    /// <returns>The notices.</returns>
    private string Up(string monitoring, string documents)
    {
        var existing = ClusterSpec.Load(_paths.Spec);
        var manifest = ManifestReader.Parse("m.yaml", $"{ManifestReaderTests.Head()}spec: {{monitoring: {monitoring}}}\n{documents}");
        var request = new UpRequest("a") { Manifest = manifest };
        using var secrets = new DesiredSecrets(request, existing, _paths);
        var spec = DesiredSpec.Of(existing, request with { Secrets = secrets });

        // A changed Secret would wake a sleeping primary.
        Assert.False(secrets.Save());
        spec.Save(_paths.Spec);
        return string.Join('\n', ManifestNotices.Of(manifest, existing, spec, secrets));
    }
}
