using System.Text.Json.Nodes;
using Redoubt.Control.Values;

namespace Redoubt.EndToEnd.Installation;

/// <summary>The last release's own chart, definitions, operator and images, upgraded as docs/operating/upgrade.md says.</summary>
[Collection(Collections.Alone)]
public sealed class ReleaseUpgradeSoak(InstalledFixture installed) : IDisposable
{
    /// <summary>The commit of release 0.4.0, and the tag of its images.</summary>
    private const string Released = "18ab5f0c";

    private const string Manifest = """
        apiVersion: redoubt.dev/v1alpha1
        kind: DatabaseCluster
        metadata: {name: shop}
        spec:
          replicas: 1
          gateway: {instances: 1}
          storage: {copies: 3, size: 1Gi}
        """;

    private const string Story = """
        kubectl get dbc,pods -o wide || :
        kubectl describe dbc shop || :
        for pod in $(kubectl get pods -o name); do echo "--- $pod"; kubectl logs "$pod" --tail=30 || :; done
        """;

    private static readonly string Today = ProductVersion.Current;

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-ledgers-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Soak]
    public async Task A_cluster_of_the_last_release_is_upgraded_under_writes_and_loses_no_commit_and_no_session_of_its_gateway()
    {
        _ = installed.Target.Local; // skips where no cluster can be started
        string script = Path.Combine(Repository.Root, "tests", "releases", "images.sh");
        string release = (await Tool.RunOutsideAsync(script, [Released])).Split('\n')[0];
        await using var kubernetes = await EmptyKubernetes.StartAsync();
        foreach (string archive in Directory.GetFiles(Path.Combine(release, "images")))
        {
            await kubernetes.LoadAsync(archive);
        }

        try
        {
            await kubernetes.RunAsync(
                $"helm install redoubt '{release}/source/charts/redoubt' "
                + $"--set replicas=1,image.tag={Released},computeImage.tag={Released}");
            await kubernetes.RunAsync("kubectl apply -f - && kubectl wait dbc/shop --for=condition=Ready --timeout=7m", Manifest);
            await RunsAsync(kubernetes, database: Released, gateway: Released);
            await UpgradeAsync(kubernetes);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"{e.Message}\n{await kubernetes.RunAsync(Story)}", e);
        }
    }

    private static Task<string> DefinitionAsync(EmptyKubernetes kubernetes) =>
        kubernetes.RunAsync("kubectl get crd databaseclusters.redoubt.dev -o 'jsonpath={.spec}'");

    /// <summary>Waits until the cluster is ready, and has only ready pods of these versions.</summary>
    private static Task RunsAsync(EmptyKubernetes kubernetes, string database, string gateway)
    {
        string[] pods =
        [
            $"compute redoubt-compute:{database}-pg17 True", $"gateway redoubt:{gateway} True",
            $"replica redoubt-compute:{database}-pg17 True", .. Enumerable.Repeat($"storage redoubt:{database} True", 3),
        ];
        string wanted = $"Ready: {string.Join(", ", pods)}", found = "";
        return ClusterWait.UntilAsync(
            wanted, async () => (found = await StateAsync()) == wanted, () => Task.FromResult(found), () => found);

        async Task<string> StateAsync()
        {
            string json = await kubernetes.RunAsync("kubectl get dbc,pods -o json 2>/dev/null");
            var items = JsonNode.Parse(json)!["items"]!.AsArray().OfType<JsonNode>().ToList();
            var states = items.Where(item => (string?)item["kind"] == "Pod" && Label(item, "cluster") == "shop")
                .Select(pod => $"{Label(pod, "role")} {pod["spec"]!["containers"]![0]!["image"]} {Readiness(pod)}");
            return $"{items[0]["status"]?["phase"]}: {string.Join(", ", states.Order(StringComparer.Ordinal))}";
        }

        static string? Label(JsonNode pod, string name) => (string?)pod["metadata"]!["labels"]?[$"redoubt.dev/{name}"];

        static string? Readiness(JsonNode pod) =>
            (string?)pod["status"]?["conditions"]?.AsArray().FirstOrDefault(c => (string?)c!["type"] == "Ready")?["status"];
    }

    private async Task UpgradeAsync(EmptyKubernetes kubernetes)
    {
        var direct = await ShellLedger.StartAsync(kubernetes, "shop", "rw", _folder);
        var session = await ShellLedger.StartAsync(kubernetes, "shop", "gateway", _folder);
        string errorsBefore = session.Errors;
        string definition = await DefinitionAsync(kubernetes);

        // kubectl waits for most of it, which costs less CPU time than polling.
        await kubernetes.RunAsync(
            $$"""
            helm upgrade redoubt charts/redoubt --namespace default --reuse-values --set image.tag={{Today}},computeImage.tag={{Today}}
            kubectl wait dbc/shop --for='jsonpath={.status.lastGoodComputeImage}=redoubt-compute:{{Today}}-pg17' --timeout=12m
            """,
            minutes: 13);
        await RunsAsync(kubernetes, database: Today, gateway: Released);
        await Task.WhenAll(direct.AdvancesAsync(), session.AdvancesAsync());
        string errorsAfter = session.Errors;
        Assert.True(await DefinitionAsync(kubernetes) != definition, "the operator has not updated the definitions");

        await kubernetes.RunAsync($"dotnet '{Path.Combine(AppContext.BaseDirectory, "kubectl-redoubt.dll")}' restart-gateways shop");
        await RunsAsync(kubernetes, database: Today, gateway: Today);
        await Task.WhenAll(direct.AdvancesAsync(), session.AdvancesAsync());

        await direct.NothingIsLostAsync();
        await session.NothingIsLostAsync();
        Assert.True(errorsAfter == errorsBefore, $"the gateway's session has not survived: {errorsAfter[errorsBefore.Length..]}");
    }
}
