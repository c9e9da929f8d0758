using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Api;

/// <summary>Sends the plugin's API requests in one namespace. Each ends by the deadline or throws <see cref="ApiException"/>.</summary>
internal sealed class ClusterApi(Kubernetes client, string ns, Deadline deadline)
{
    private const string Group = DatabaseCluster.Group;
    private const string Version = DatabaseCluster.Version;
    private const string FieldManager = "kubectl-redoubt";

    /// <summary>Limit of one request, so that a long wait outlives a connection that has died silently.</summary>
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(30);

    public string Namespace => ns;

    /// <summary>The label selector of everything that belongs to a cluster.</summary>
    public static string Selector(string cluster) => $"redoubt.dev/cluster={cluster}";

    /// <summary>The label selector of what belongs to a cluster's change streams.</summary>
    public static string StreamSelector(string cluster) => $"redoubt.dev/stream-of={cluster}";

    /// <summary>A copy of this client with another deadline, for cleaning up after the first has passed.</summary>
    public ClusterApi Until(Deadline other) => new(client, ns, other);

    public async Task<DatabaseCluster> ClusterAsync(string name) =>
        await FindAsync<DatabaseCluster>(DatabaseCluster.Plural, name)
        ?? throw CliException.NotFound($"There is no DatabaseCluster {name} in namespace {ns}", "kubectl get dbc -A lists all.");

    public Task<DatabaseSnapshot?> FindSnapshotAsync(string name) => FindAsync<DatabaseSnapshot>(DatabaseSnapshot.Plural, name);

    public async Task<DatabaseBranch> BranchAsync(string name) => await FindAsync<DatabaseBranch>(DatabaseBranch.Plural, name)
        ?? throw CliException.NotFound($"There is no DatabaseBranch {name} in namespace {ns}", $"{Advice.Of("branch list")} shows all.");

    /// <exception cref="CliException">The cluster has no such branch, or the branch has no volume.</exception>
    public async Task<string> BranchVolumeAsync(string cluster, string name)
    {
        var branch = await BranchAsync(name);
        if (branch.ClusterReference() != cluster)
        {
            throw new CliException($"{name} is a branch of {branch.Spec.Cluster}, not of {cluster}", "name that cluster.");
        }

        return branch.Status?.VolumeId ?? throw new CliException(
            $"Branch {name} has no data ({branch.Status?.Message ?? "not created yet"})", "see kubectl get dbb.");
    }

    public Task<IReadOnlyList<DatabaseSnapshot>> SnapshotsAsync() => AllAsync<DatabaseSnapshot>(DatabaseSnapshot.Plural);

    public Task<IReadOnlyList<DatabaseBranch>> BranchesAsync() => AllAsync<DatabaseBranch>(DatabaseBranch.Plural);

    /// <summary>The branches of a cluster; none where the kind is not installed, or the user may not list it.</summary>
    public Task<IReadOnlyList<DatabaseBranch>> VisibleBranchesAsync(string cluster) =>
        VisibleAsync(BranchesAsync(), b => b.ClusterReference() == cluster);

    public Task<IReadOnlyList<ChangeStream>> StreamsAsync() => AllAsync<ChangeStream>(ChangeStream.Plural);

    /// <summary>The change streams of a cluster; none where the kind is not installed, or the user may not list it.</summary>
    public Task<IReadOnlyList<ChangeStream>> VisibleStreamsAsync(string cluster) =>
        VisibleAsync(StreamsAsync(), s => s.Spec.Cluster == cluster);

    private async Task<IReadOnlyList<T>> AllAsync<T>(string plural) =>
        [.. (await ListAsync(plural)).Select(item => KubernetesJson.Deserialize<T>(item!.ToJsonString()))];

    private static async Task<IReadOnlyList<T>> VisibleAsync<T>(Task<IReadOnlyList<T>> all, Func<T, bool> isWanted)
    {
        try
        {
            return [.. (await all).Where(isWanted)];
        }
        catch (CliException e) when (e is not ApiException { Status: not HttpStatusCode.Forbidden })
        {
            return [];
        }
    }

    /// <summary>Applies a JSON merge patch, in which null removes a field.</summary>
    public Task PatchAsync(string plural, string name, JsonObject patch) =>
        SendAsync(t => client.CustomObjects.PatchNamespacedCustomObjectAsync(
            new V1Patch(patch.ToJsonString(), V1Patch.PatchType.MergePatch), Group, Version, ns, plural, name,
            fieldManager: FieldManager, cancellationToken: t));

    public Task PatchBranchAsync(string name, JsonObject patch) => PatchAsync(DatabaseBranch.Plural, name, patch);

    /// <summary>Deletes an object by its uid, so that a later object of the same name is safe.</summary>
    public Task DeleteAsync(string plural, V1ObjectMeta which) => SendAsync(t => client.CustomObjects.DeleteNamespacedCustomObjectAsync(
        Group, Version, ns, plural, which.Name, new V1DeleteOptions { Preconditions = new() { Uid = which.Uid } }, cancellationToken: t));

    public async Task<IReadOnlyList<string>> NamesAsync(string plural) =>
        [.. (await ListAsync(plural)).Select(item => (string)item!["metadata"]!["name"]!)];

    public async Task<JsonArray> ListAsync(string plural)
    {
        try
        {
            var list = await SendAsync(
                t => client.CustomObjects.ListNamespacedCustomObjectAsync<JsonObject>(Group, Version, ns, plural, cancellationToken: t));
            return list["items"]?.AsArray() ?? [];
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.NotFound)
        {
            throw new CliException($"The API server does not know {plural}.{Group}", "install Redoubt's chart, or pass --context.");
        }
    }

    public Task CreateAsync(string plural, object resource) => SendAsync(t => client.CustomObjects.CreateNamespacedCustomObjectAsync(
        resource, Group, Version, ns, plural, fieldManager: FieldManager, cancellationToken: t));

    /// <summary>Applies a JSON merge patch, in which null removes a field.</summary>
    public Task<DatabaseCluster> PatchAsync(string cluster, JsonObject patch) =>
        SendAsync(t => client.CustomObjects.PatchNamespacedCustomObjectAsync<DatabaseCluster>(
            new V1Patch(patch.ToJsonString(), V1Patch.PatchType.MergePatch), Group, Version, ns, DatabaseCluster.Plural, cluster,
            fieldManager: FieldManager, cancellationToken: t));

    public Task<V1Secret> SecretAsync(string name) =>
        SendAsync(t => client.CoreV1.ReadNamespacedSecretAsync(name, ns, cancellationToken: t));

    /// <summary>Creates the Secret, or gives it these values.</summary>
    public Task ApplySecretAsync(V1Secret secret) => SendAsync(t => client.CoreV1.PatchNamespacedSecretAsync(
        new V1Patch(KubernetesJson.Serialize(secret), V1Patch.PatchType.ApplyPatch), secret.Name(), ns, fieldManager: FieldManager,
        cancellationToken: t));

    public Task DeleteSecretAsync(string name) => SendAsync(t => client.CoreV1.DeleteNamespacedSecretAsync(name, ns, cancellationToken: t));

    public Task<V1ConfigMap> ConfigMapAsync(string name) =>
        SendAsync(t => client.CoreV1.ReadNamespacedConfigMapAsync(name, ns, cancellationToken: t));

    public Task CreatePodAsync(V1Pod pod) =>
        SendAsync(t => client.CoreV1.CreateNamespacedPodAsync(pod, ns, fieldManager: FieldManager, cancellationToken: t));

    public Task DeletePodAsync(string name) => SendAsync(t => client.CoreV1.DeleteNamespacedPodAsync(name, ns, cancellationToken: t));

    public Task<V1Pod?> FindPodAsync(string name) => FindAsync(t => client.CoreV1.ReadNamespacedPodAsync(name, ns, cancellationToken: t));

    public async Task<IList<V1Pod>> PodsAsync(string cluster) =>
        (await SendAsync(t => client.CoreV1.ListNamespacedPodAsync(ns, labelSelector: Selector(cluster), cancellationToken: t))).Items;

    public async Task<IList<V1Pod>> StreamPodsAsync(string cluster) => (await SendAsync(
        t => client.CoreV1.ListNamespacedPodAsync(ns, labelSelector: StreamSelector(cluster), cancellationToken: t))).Items;

    public async Task<IList<V1Pod>> OperatorPodsAsync() => (await SendAsync(t => client.CoreV1.ListPodForAllNamespacesAsync(
        labelSelector: "app.kubernetes.io/name=redoubt-operator", cancellationToken: t))).Items;

    /// <summary>A cluster's PersistentVolumeClaims and PoolClaims.</summary>
    public async Task<IList<IMetadata<V1ObjectMeta>>> ClaimsAsync(string cluster)
    {
        var dedicated = await SendAsync(
            t => client.CoreV1.ListNamespacedPersistentVolumeClaimAsync(ns, labelSelector: Selector(cluster), cancellationToken: t));
        return [.. dedicated.Items, .. await VisiblePoolClaimsAsync(cluster)];
    }

    /// <summary>The PoolClaims of a cluster; none where the kind is not installed, or the user may not list it.</summary>
    public Task<IReadOnlyList<PoolClaim>> VisiblePoolClaimsAsync(string cluster) =>
        VisibleAsync(AllAsync<PoolClaim>(PoolClaim.Plural), claim => claim.GetLabel("redoubt.dev/cluster") == cluster);

    public async Task<IList<Corev1Event>> EventsAsync(string cluster) => (await SendAsync(t => client.CoreV1.ListNamespacedEventAsync(
        ns, fieldSelector: $"involvedObject.kind={DatabaseCluster.KindName},involvedObject.name={cluster}", cancellationToken: t))).Items;

    public Task<V1Node> NodeAsync(string name) => SendAsync(t => client.CoreV1.ReadNodeAsync(name, cancellationToken: t));

    public async Task<IList<V1Namespace>> NamespacesAsync() =>
        (await SendAsync(t => client.CoreV1.ListNamespaceAsync(cancellationToken: t))).Items;

    /// <returns>Null when there is no such object.</returns>
    public async Task<T?> FindAsync<T>(string plural, string name)
        where T : class => !ObjectName.IsValid(name) ? null : await FindAsync(
            t => client.CustomObjects.GetNamespacedCustomObjectAsync<T>(Group, Version, ns, plural, name, cancellationToken: t));

    private async Task<T?> FindAsync<T>(Func<CancellationToken, Task<T>> request)
        where T : class
    {
        try
        {
            return await SendAsync(request);
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private static ApiException Refusal(HttpResponseMessageWrapper response)
    {
        JsonObject? body;
        try
        {
            body = JsonNode.Parse(response.Content ?? "") as JsonObject;
        }
        catch (JsonException)
        {
            body = null;
        }

        string message = body?["message"]?.ToString() ?? $"HTTP {(int)response.StatusCode} {response.ReasonPhrase}";
        string cause = $"The API server refused: {message.ReplaceLineEndings(" ").Trim().TrimEnd('.')}";
        return body?["reason"]?.ToString() switch
        {
            _ when response.StatusCode == HttpStatusCode.Unauthorized =>
                new ApiException(cause, response.StatusCode, "log in again, or check the kubeconfig's user."),
            "NotFound" => new ApiException($"{cause}.", response.StatusCode, code: FailureCode.NotFound),
            "AlreadyExists" => new ApiException(cause, response.StatusCode, "choose another name.", FailureCode.AlreadyExists),
            _ => new ApiException($"{cause}.", response.StatusCode),
        };
    }

    private async Task<T> SendAsync<T>(Func<CancellationToken, Task<T>> request)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        limit.CancelAfter(RequestLimit);
        string server = $"API server at {client.BaseUri.GetLeftPart(UriPartial.Authority)}";
        const string Remedy = "check the network and --context.";
        try
        {
            return await request(limit.Token);
        }
        catch (HttpOperationException e)
        {
            throw Refusal(e.Response);
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw new ApiException(deadline.Missed($"the {server}").Cause, null, Remedy, FailureCode.Timeout);
        }
        catch (OperationCanceledException) when (!deadline.Token.IsCancellationRequested)
        {
            throw new ApiException($"The {server} does not answer", null, Remedy);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new ApiException($"The {server} cannot be reached ({e.GetBaseException().Message.TrimEnd('.')})", null, Remedy);
        }
    }
}
