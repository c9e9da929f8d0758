using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd;

/// <summary>One DatabaseCluster under test.</summary>
public sealed class Database(Target target, string ns, string name)
{
    private static readonly ConcurrentDictionary<(string Address, string Authorities), NpgsqlDataSource> Sources = new();
    private readonly ConcurrentDictionary<string, V1Secret> _secrets = new();
    private volatile string? _state;

    /// <summary>Its namespace.</summary>
    public string Namespace => ns;

    /// <summary>Its name.</summary>
    public string Name => name;

    /// <summary>Applies a manifest with kubectl.</summary>
    public async Task<string> ApplyAsync(string yaml) => await target.KubectlAsync(yaml, "-n", ns, "apply", "-f", "-");

    /// <summary>Runs kubectl redoubt in its namespace.</summary>
    public async Task<string> PluginAsync(params string[] arguments) => await Tool.RunAsync(
        "env", [$"KUBECTL={await Tool.KubectlAsync()}", "dotnet", Path.Combine(AppContext.BaseDirectory, "kubectl-redoubt.dll"), arguments[0], "--kubeconfig", target.Kubeconfig, "-n", ns, .. arguments[1..]]);

    /// <summary>Merges a change into the spec.</summary>
    public Task PatchAsync(string spec) => target.Client.PatchNamespacedCustomObjectAsync(
        new V1Patch($$"""{"spec":{{spec}} }""", V1Patch.PatchType.MergePatch), "redoubt.dev", "v1alpha1", ns, "databaseclusters", name);

    /// <summary>The custom resource as it is.</summary>
    public async Task<JsonNode> ReadAsync()
    {
        var cluster = await ReadAsync("databaseclusters", name);
        var status = cluster["status"];
        _state = $"{status?["phase"]}, {status?["segmentsReady"]} segments, {status?["replicasReady"]} replicas, primary {status?["primary"]}";
        return cluster;
    }

    /// <summary>Another custom resource of its namespace.</summary>
    public async Task<JsonNode> ReadAsync(string plural, string other) =>
        JsonSerializer.SerializeToNode(await target.Client.GetNamespacedCustomObjectAsync("redoubt.dev", "v1alpha1", ns, plural, other))!;

    /// <summary>Status, reason and message of a condition.</summary>
    public async Task<(string? Status, string? Reason, string? Message)> ConditionAsync(string type)
    {
        var condition = (await ReadAsync())["status"]?["conditions"]?.AsArray().FirstOrDefault(c => (string?)c!["type"] == type);
        return ((string?)condition?["status"], (string?)condition?["reason"], (string?)condition?["message"]);
    }

    /// <summary>Its pods of a role, oldest first.</summary>
    public async Task<IReadOnlyList<V1Pod>> PodsAsync(string? role = null) =>
        [.. (await target.Client.ListNamespacedPodAsync(ns, labelSelector: $"redoubt.dev/cluster={name}{(role is null ? "" : $",redoubt.dev/role={role}")}")).Items.OrderBy(p => p.CreationTimestamp())];

    /// <summary>Its pods, without a compute that an earlier test's fault has replaced and that is still going.</summary>
    public async Task<IEnumerable<V1Pod>> LivingPodsAsync() => (await PodsAsync())
        .Where(p => p.Metadata.DeletionTimestamp is null && p.Status.Phase is not ("Failed" or "Succeeded") && p.Status.ContainerStatuses?.Any(c => c.State.Terminated is not null) != true);

    /// <summary>Everything to look at when something is not as it should be.</summary>
    public async Task<string> StoryAsync()
    {
        // What is wrong first: of a long text, a report shows the beginning.
        var text = new StringBuilder();
        foreach (var condition in (await ReadAsync())["status"]?["conditions"]?.AsArray() ?? [])
        {
            text.AppendLine($"{condition!["type"]} {condition["status"]} ({condition["reason"]}): {condition["message"]}");
        }
        text.AppendLine(await target.KubectlAsync(null, "-n", ns, "get", "pods", "-o", "wide"));
        text.AppendLine(await target.KubectlAsync(null, "-n", ns, "describe", "dbc", name));
        text.AppendLine(await target.KubectlAsync(null, "-n", ns, "get", "pvc,svc,endpoints,events", "-o", "wide"));
        foreach (var pod in (await PodsAsync()).Select(p => (ns, p.Name())).Concat((await target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Select(p => (Target.OperatorNamespace, p.Name()))))
        {
            text.AppendLine($"--- {pod.Item2}").AppendLine(await target.LogAsync(pod.Item1, pod.Item2));
        }
        return text.ToString();
    }

    /// <summary>Waits for Ready with every segment complete, as of the newest spec.</summary>
    /// <remarks>The pods are asked too: for seconds after a kill, and while no operator leads, the status is that of before.</remarks>
    public Task IsWholeAsync(TimeSpan? patience = null) => UntilAsync($"{name} to be Ready and whole", async () =>
    {
        var cluster = await ReadAsync();
        bool Is(string type) => cluster["status"]?["conditions"]?.AsArray().Any(c => (string?)c!["type"] == type && (string?)c["status"] == "True" && c["observedGeneration"]?.ToString() == cluster["metadata"]!["generation"]!.ToString()) == true;
        if (!(Is("Ready") && Is("StorageHealthy") && Is("WriteQuorum")))
        {
            return false;
        }
        var serving = (await PodsAsync()).Where(Pods.Serves).Select(p => p.Name()).ToHashSet();
        serving.UnionWith(cluster["status"]!["storagePool"] is null ? [] : (await target.KubectlAsync(
            null, "-n", ns, "get", "poolclaims", "-o", "jsonpath={.items[?(@.status.phase=='Open')].metadata.name}")).Split(' '));
        return cluster["status"]!["segments"]!.AsArray().All(s => serving.Contains((string)s!["name"]!)) && serving.Contains((string?)cluster["status"]!["primary"] ?? "");
    }, patience);

    /// <summary>A connection as the application's user, with what the Secret says, encrypted and to a server of the cluster's authority.</summary>
    /// <param name="role">A declared role instead, with its password from the Secret for these.</param>
    /// <param name="service">Which of the cluster's Services leads there.</param>
    /// <param name="passwordOf">Another cluster, whose archive this one follows.</param>
    /// <param name="authorities">Who must have signed the server's certificate; those that the Secret names when absent.</param>
    public async Task<NpgsqlConnection> ConnectAsync(string? role = null, string service = "rw", string? passwordOf = null, string? authorities = null)
    {
        var secret = (await SecretAsync($"{name}-app")).Data.ToDictionary(d => d.Key, d => Encoding.UTF8.GetString(d.Value));
        if (passwordOf is not null)
        {
            secret["password"] = Encoding.UTF8.GetString((await SecretAsync($"{passwordOf}-app")).Data["password"]);
        }
        if (role is not null)
        {
            secret["username"] = role;
            secret["password"] = Encoding.UTF8.GetString((await SecretAsync($"{name}-roles")).Data[role]);
        }
        var (host, port) = await target.ReachAsync(ns, $"{name}-{service}") ?? throw new NpgsqlException($"{name}-{service} has no endpoint now");
        authorities ??= secret["ca.crt"];
        var address = new NpgsqlConnectionStringBuilder
        {
            Host = host, Port = port, Username = secret["username"], Password = secret["password"], Database = secret["dbname"],
            Pooling = false, Timeout = 5, CommandTimeout = 60, CancellationTimeout = -1, SslMode = SslMode.VerifyCA,
        }.ConnectionString;

        // Kept: a source asks the server for its types once.
        return await Sources.GetOrAdd((address, authorities), _ =>
        {
            var trusted = new X509Certificate2Collection();
            trusted.ImportFromPem(authorities);
            return new NpgsqlDataSourceBuilder(address).UseRootCertificates(trusted).Build();
        }).OpenConnectionAsync();
    }

    /// <summary>The same, trying again for a while: the database may be between two compute pods, or the way to it.</summary>
    public async Task<NpgsqlConnection> ConnectPatientlyAsync(string? role = null, string service = "rw", string? passwordOf = null, string? authorities = null)
    {
        NpgsqlConnection? connection = null;
        await UntilAsync($"{name} to take connections", async () => (connection = await ConnectAsync(role, service, passwordOf, authorities)) is not null);
        return connection!;
    }

    /// <summary>Waits until the Service of its branches leads to a gateway, which it does a moment after its creation.</summary>
    public Task BranchServiceAnswersAsync() => UntilAsync($"{name}-branches to take connections", async () =>
    {
        using var client = new System.Net.Sockets.TcpClient();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        return await Record.ExceptionAsync(async () =>
        {
            var (host, port) = (await target.ReachAsync(ns, $"{name}-branches"))!.Value;
            await client.ConnectAsync(host, port, limit.Token);
        }) is null;
    });

    /// <summary>Runs one statement on a connection of its own.</summary>
    public async Task<object?> SqlAsync(string sql)
    {
        await using var connection = await ConnectPatientlyAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Waits until <c>kubectl describe</c> shows what matches: events are written after the status.</summary>
    public Task IsDescribedAsync(string pattern) => UntilAsync($"{name} to be described as {pattern}", async () =>
    {
        // Starting kubectl costs much CPU time, so it is started only once there is something to show.
        var events = (await EventsAsync(name)).Select(e => $"{e.Type} {e.Reason} {e.Message}");
        return Regex.IsMatch($"{string.Join('\n', events)}\n{(await ReadAsync())["status"]}", pattern)
            && Regex.IsMatch(await target.KubectlAsync(null, "-n", ns, "describe", "dbc", name), pattern);
    });

    /// <summary>The events of the objects of that name in its namespace.</summary>
    public async Task<IList<Corev1Event>> EventsAsync(string of) => (await target.Client.CoreV1.ListNamespacedEventAsync(ns, fieldSelector: $"involvedObject.name={of}")).Items;

    /// <summary>Waits for a condition. Each new state of the cluster that the condition reads is progress, and a failure tells its story.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition, TimeSpan? patience = null) => ClusterWait.UntilAsync(what, condition, StoryAsync, () => _state, patience);

    /// <summary>Waits until another object of its namespace has the condition Ready.</summary>
    public Task IsReadyAsync(string plural, string other) => UntilAsync($"{other} to be Ready", async () =>
        (await ReadAsync(plural, other))["status"]?["conditions"]?.AsArray().Any(c => (string?)c!["type"] == "Ready" && (string?)c["status"] == "True") == true);

    /// <summary>Deletes an object of its namespace, and waits until its finalizers have let it go.</summary>
    public async Task DeleteAsync(string plural, string other)
    {
        await target.Client.DeleteNamespacedCustomObjectAsync("redoubt.dev", "v1alpha1", ns, plural, other);
        await ClusterWait.UntilAsync($"{other} to be gone", async () => !(await NamesAsync(plural)).Contains(other), () => target.DescribeNamespaceAsync(ns));
    }

    /// <summary>The names of the custom resources of one kind in its namespace.</summary>
    public async Task<IReadOnlyList<string>> NamesAsync(string plural) =>
        [.. JsonSerializer.SerializeToNode(await target.Client.ListNamespacedCustomObjectAsync("redoubt.dev", "v1alpha1", ns, plural))!["items"]!.AsArray().Select(i => (string)i!["metadata"]!["name"]!)];

    /// <summary>The names of the claims in its namespace that have these labels, or of all.</summary>
    public async Task<IReadOnlyList<string>> ClaimsAsync(string? labels = null) =>
        [.. (await target.Client.ListNamespacedPersistentVolumeClaimAsync(ns, labelSelector: labels)).Items.Select(c => c.Name())];

    /// <summary>Deletes its namespace, and does not wait for that.</summary>
    public Task DeleteNamespaceAsync() => target.Client.DeleteNamespaceAsync(ns);

    /// <summary>Waits until its namespace is gone.</summary>
    public Task NamespaceIsGoneAsync() => ClusterWait.UntilAsync(
        $"namespace {ns} to be gone", async () => (await target.Client.ListNamespaceAsync(fieldSelector: $"metadata.name={ns}")).Items.Count == 0, () => target.DescribeNamespaceAsync(ns));

    /// <summary>A Secret as it is, or as it was last while the API server is away.</summary>
    private async Task<V1Secret> SecretAsync(string secret)
    {
        try
        {
            return _secrets[secret] = await target.Client.ReadNamespacedSecretAsync(secret, ns);
        }
        catch (HttpRequestException) when (_secrets.TryGetValue(secret, out var known))
        {
            return known;
        }
    }

    /// <summary>Waits until the pages are in two shards, each with three holders.</summary>
    public Task HasTwoShardsAsync() => UntilAsync($"{name} to have two shards", async () =>
        (await ReadAsync())["status"]?["pageLayout"] is { } layout
        && layout["change"] is null && ((int?)layout["pageShards"], (int?)layout["currentHolders"]) == (2, 3));
}
