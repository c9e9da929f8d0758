using System.Text;
using System.Text.Json;
using CsCheck;
using k8s;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Up;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Cli.Tests.Manifests;

/// <summary>
/// Kubernetes is the oracle for <c>up -f</c>: a real kubectl and API server, and the operator's reading of what they store.
/// </summary>
[Full]
public sealed class ManifestOracleTests : IDisposable
{
    private const int Manifests = 400;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-manifests-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The same manifests in every run, so that a failure belongs to the change that is tested.</summary>
    [Fact]
    public Task Up_and_the_operator_refuse_the_same_manifests_and_read_the_others_alike() => CompareAsync(seed: 1);

    [Fact, Soak]
    public Task So_they_do_with_new_manifests() => CompareAsync((ulong)Random.Shared.NextInt64());

    private async Task CompareAsync(ulong seed)
    {
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
        var texts = ManifestGenerator.Spec.Array[Manifests].Generate(new PCG(1, seed), null, out _).Index().ToDictionary(
            spec => $"m{spec.Index}", spec => $"{ManifestReaderTests.Head($"m{spec.Index}")}spec: {spec.Item}\n");
        var stored = await StoreAsync(texts);
        int taken = 0;
        foreach (var (name, text) in texts)
        {
            Manifest? local = null;
            var failure = Record.Exception(() => local = ManifestReader.Parse(name, text));
            string? refusal = failure is null ? null : Assert.IsType<CliException>(failure).Message;
            var cluster = stored.GetValueOrDefault(name);

            // An entry of extensions that the agent refuses is read without a name.
            bool operatorTakes = cluster is not null && ParameterText.Of(cluster.Spec.Postgres).Rejected.Count == 0
                && (cluster.Spec.Databases ?? []).SelectMany(db => db.Extensions ?? []).Concat(cluster.Spec.Database.Extensions ?? [])
                    .All(entry => entry.Name.Length > 0);
            Assert.True(operatorTakes == local is not null, $"{text}\nup -f: {refusal ?? "taken"}");
            if (local is not null)
            {
                taken++;
                Assert.True(
                    JsonElement.DeepEquals(Json(cluster!.Spec), Json(local.Spec)), $"{text}\n{Json(cluster.Spec)}\n{Json(local.Spec)}");
                AssertSameFiles(cluster, local);
            }
        }

        Assert.InRange(taken, Manifests / 5, Manifests * 9 / 10);
    }

    private static JsonElement Json(DatabaseClusterSpec spec) => JsonSerializer.Deserialize<JsonElement>(KubernetesJson.Serialize(spec));

    /// <summary>The files that the agent reads, but for the operator's own lines.</summary>
    private void AssertSameFiles(DatabaseCluster cluster, Manifest local)
    {
        if (local.Spec.Bootstrap is not { Restore: null, Snapshot: null }
            || Record.Exception(() => DesiredSpec.Of(null, new UpRequest("m") { Manifest = local, Archive = "none" })) is CliException small
            && small.Message.Contains("write an amount from", StringComparison.Ordinal))
        {
            return;
        }

        var paths = new ClusterPaths(_folder);
        _ = ClusterFiles.WriteConfiguration(DesiredSpec.Of(null, new UpRequest("m") { Manifest = local, Archive = "none" }), paths);
        var map = PostgresConfigBuilder.Build(cluster).Data;
        string[] own = ["password_encryption", "shared_buffers", "effective_cache_size"];
        Assert.Equal(
            map[PostgresConfigBuilder.ParametersKey].Split('\n').Where(line => !own.Contains(line.Split(' ')[0])),
            File.ReadAllText(paths.Parameters).Split('\n').Where(line => !line.StartsWith('#')));
        Assert.Equal(
            map.TryGetValue(PostgresConfigBuilder.DeclaredKey, out string? declared) ? declared : "{}", File.ReadAllText(paths.Declared));
        Assert.Equal(map[PostgresConfigBuilder.HbaKey].Split('\n')[2..^3], File.ReadAllLines(paths.Hba)[..^1]);
    }

    /// <returns>Those that the API server takes, as the operator gets them.</returns>
    private async Task<Dictionary<string, DatabaseCluster>> StoreAsync(Dictionary<string, string> texts)
    {
        using var server = new KubeApiServer();
        await server.StartAsync();
        string kubectl = await KubernetesPrograms.RequireAsync("kubectl");
        Task<ToolResult> CreateAsync(params string[] options) => Tool.RunAsync(kubectl, [.. server.KubectlOptions(), "create", .. options]);
        var defined = await CreateAsync("-f", Path.Combine(RepositoryLayout.Root, "crds", "databaseclusters.redoubt.dev.yaml"));
        Assert.True(defined.ExitCode == 0, defined.Error);
        await server.UntilAsync(
            () => server.Serves("apis/redoubt.dev/v1alpha1") && server.Serves("openapi/v3/apis/redoubt.dev/v1alpha1"), "the CRD is served");
        foreach (var (name, text) in texts)
        {
            await File.WriteAllTextAsync(Path.Combine(_folder, name + ".yaml"), text);
        }

        var created = await CreateAsync("--dry-run=server", "--validate=strict", "-o", "json", "-f", _folder);
        using var output = new MemoryStream(Encoding.UTF8.GetBytes(created.Output));
        return await JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(output, topLevelValues: true)
            .Select(json => KubernetesJson.Deserialize<DatabaseCluster>(json.GetRawText()))
                .ToDictionaryAsync(cluster => cluster.Metadata.Name);
    }
}
