using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Pools;

/// <summary>The pool of the example in a namespace of its own, and a second namespace that may use it.</summary>
internal sealed class Pool(Target target, string prefix)
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(8);

    public string Namespace => prefix + "-pool";

    public string Name => Namespace + "/shared";

    /// <summary>Runs a test on a new pool. A failure shows the pool's state.</summary>
    public static async Task WithAsync(Target target, string prefix, Func<Pool, Task> test)
    {
        var pool = new Pool(target, prefix);
        await target.MakeNamespaceAsync(prefix);
        await target.MakeNamespaceAsync(pool.Namespace);
        string example = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "examples", "storage-pool.yaml"));
        await target.KubectlAsync(
            example.Split("---")[0].Replace("team-a", prefix, StringComparison.Ordinal), "-n", pool.Namespace, "apply", "-f", "-");
        try
        {
            await test(pool);
        }
        catch (Exception e) when (e is not Xunit.Sdk.SkipException)
        {
            throw new InvalidOperationException(await pool.StoryAsync(), e);
        }

        await target.Client.DeleteNamespaceAsync(prefix);
        await target.Client.DeleteNamespaceAsync(pool.Namespace);
        await new Database(target, pool.Namespace, "").NamespaceIsGoneAsync();
    }

    /// <summary>Applies a cluster in the second namespace. The spec is the inside of a YAML map.</summary>
    public async Task<Database> AddAsync(string name, string spec)
    {
        var database = new Database(target, prefix, name);
        await database.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: {{name}} }
            spec: { {{spec}} }
            """);
        return database;
    }

    public string Storage(int copies = 3) => $"storage: {{pool: {Name}, copies: {copies}, size: 1Gi}}";

    public Task<string> KubectlAsync(params string[] words) => target.KubectlAsync(null, ["-n", Namespace, .. words]);

    public Task PatchAsync(string spec) => KubectlAsync("patch", "dbpool", "shared", "--type=merge", "-p", $$"""{"spec":{{spec}}}""");

    /// <summary>A field of the status; null while that is not of the newest spec.</summary>
    public async Task<string?> StatusAsync(string field)
    {
        var pool = await new Database(target, Namespace, "").ReadAsync("storagepools", "shared");
        return JsonNode.DeepEquals(pool["status"]!["observedGeneration"], pool["metadata"]!["generation"])
            ? pool["status"]![field]?.ToString() : null;
    }

    public Task IsReadyAsync() => UntilAsync("the pool to be ready", async () => await StatusAsync("phase") == "Ready");

    public Task UntilAsync(string what, Func<Task<bool>> condition) =>
        ClusterWait.UntilAsync(what, condition, () => target.DescribeNamespaceAsync(prefix), patience: Patience);

    public async Task<IList<V1Pod>> PodsAsync() => (await target.Client.ListNamespacedPodAsync(Namespace)).Items;

    /// <summary>A JSON path of each claim.</summary>
    public async Task<string[]> ClaimsAsync(string path) =>
        (await target.KubectlAsync(null, "-n", prefix, "get", "poolclaims", "-o", $"jsonpath={{.items[*].{path}}}"))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private async Task<string> StoryAsync()
    {
        var story = new StringBuilder(await KubectlAsync("get", "dbpool,pods,pvc,events", "-o", "wide"));
        story.AppendLine(await target.KubectlAsync(null, "-n", prefix, "get", "dbc,poolclaims,endpointslices", "-o", "wide"));
        foreach (var pod in await PodsAsync())
        {
            story.AppendLine(pod.Name()).AppendLine(await target.LogAsync(Namespace, pod.Name()));
        }

        return story.ToString();
    }
}
