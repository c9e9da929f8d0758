using System.Net;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>
/// The test's own access to the API server: as administrator, past the proxy and its faults. Every call is a request, so a read has
/// every write that was answered before it. A refusal is an <see cref="ApiException"/>.
/// </summary>
internal sealed class Registry(HttpClient admin)
{
    public const string MergePatch = "application/merge-patch+json";

    /// <summary>The kind of a manifest, from the server's discovery; null when it is not served.</summary>
    public ResourceType? FindKind(string? apiVersion, string? kind)
    {
        var (group, version) = apiVersion!.Split('/') is [var before, var after] ? (before, after) : ("", apiVersion);
        return TryGet(group == "" ? $"api/{version}" : $"apis/{apiVersion}").Objects("resources")
            .Where(resource => resource.Text("kind") == kind && !resource.Text("name")!.Contains('/', StringComparison.Ordinal))
            .Select(resource => new ResourceType(group, version, kind!, resource.Text("name")!, resource.Flag("namespaced") == true))
            .SingleOrDefault();
    }

    public JsonObject Get(ResourceType type, string ns, string name) => Send(HttpMethod.Get, PathOf(type, ns, name));

    public JsonObject? TryGet(ResourceType type, string ns, string name) => TryGet(PathOf(type, ns, name));

    /// <summary>All objects of a kind; of one namespace when <paramref name="ns"/> is not null.</summary>
    public IReadOnlyList<JsonObject> List(ResourceType type, string? ns = null) =>
        [.. Send(HttpMethod.Get, type.CollectionPath(ns)).Objects("items")];

    /// <summary>Creates an object from YAML, in the namespace <c>default</c> unless it names one.</summary>
    public JsonObject Create(string yaml, bool dryRun = false)
    {
        var value = Yaml.Documents(yaml).Single();
        var type = FindKind(value.Text("apiVersion"), value.Text("kind")) ?? throw new ApiException(404, $"No such kind: {yaml}");
        return Create(type, value.Text("metadata", "namespace") ?? "default", value, new WriteOptions("test") { DryRun = dryRun });
    }

    /// <summary>A quota or a LimitRange is in force when this returns.</summary>
    public JsonObject Create(ResourceType type, string ns, JsonObject value, WriteOptions options)
    {
        var created = Send(HttpMethod.Post, type.CollectionPath(ns) + options.Query, value);
        if (!options.DryRun)
        {
            AdmissionBarrier.Pass(this, type, created);
        }

        return created;
    }

    public JsonObject Update(ResourceType type, string ns, string name, JsonObject value, string subresource, WriteOptions options) =>
        Send(HttpMethod.Put, PathOf(type, ns, name, subresource) + options.Query, value);

    public JsonObject Apply(ResourceType type, string ns, string name, JsonObject value, string subresource, WriteOptions options)
    {
        var named = value.Clone();
        named.Child("metadata")["name"] = name;
        return Patch(type, ns, name, "application/apply-patch+yaml", named, subresource, options);
    }

    public JsonObject Patch(
        ResourceType type, string ns, string name, string mediaType, JsonNode patch, string subresource, WriteOptions options) =>
        Send(HttpMethod.Patch, PathOf(type, ns, name, subresource) + options.Query, patch, mediaType);

    /// <summary>Reads, changes and writes an object, again if somebody else was faster.</summary>
    public JsonObject Change(ResourceType type, string ns, string name, Action<JsonObject> change, string subresource = "")
    {
        while (true)
        {
            var value = Get(type, ns, name);
            change(value);
            try
            {
                return Update(type, ns, name, value, subresource, new WriteOptions("somebody"));
            }
            catch (ApiException e) when (e.Code == 409)
            {
                // Once more, with the newer version.
            }
        }
    }

    /// <summary>The same for its status.</summary>
    public JsonObject ChangeStatus(ResourceType type, string ns, string name, Action<JsonObject> change) =>
        Change(type, ns, name, value => change(value.Child("status")), "status");

    /// <summary>Replaces the status of an object.</summary>
    public void SetStatusForTest(ResourceType type, JsonObject of, JsonObject status) =>
        Change(type, of.Namespace(), of.Name(), value => value["status"] = status.DeepClone(), "status");

    /// <summary>A quota or a LimitRange is out of force when this returns.</summary>
    public void Delete(ResourceType type, string ns, string name, DeleteOptions options)
    {
        Send(HttpMethod.Delete, PathOf(type, ns, name), options.ToJson());
        AdmissionBarrier.Pass(this, type);
    }

    /// <summary>Deletes a pod as <c>kubectl drain</c> does; 429 when a disruption budget forbids it.</summary>
    public void Evict(string ns, string name, DeleteOptions options) => Post(BuiltInTypes.Pods, ns, name, "eviction", new()
    {
        ["apiVersion"] = "policy/v1", ["kind"] = "Eviction", ["metadata"] = new JsonObject { ["name"] = name },
        ["deleteOptions"] = options.ToJson(),
    });

    /// <summary>Creates a subresource, such as a pod's binding.</summary>
    public JsonObject Post(ResourceType type, string ns, string name, string subresource, JsonObject value) =>
        Send(HttpMethod.Post, PathOf(type, ns, name, subresource), value);

    /// <summary>A token of a ServiceAccount, as its pods get one.</summary>
    public string TokenOf(string ns, string account) =>
        Post(BuiltInTypes.ServiceAccounts, ns, account, "token", new() { ["spec"] = new JsonObject { ["expirationSeconds"] = 86_400 } })
            .Text("status", "token")!;

    /// <summary>Whether RBAC, as the server has it by now, lets a ServiceAccount do something in its namespace.</summary>
    public bool Allows(string ns, string account, string verb, ResourceType type) => Create($$"""
        apiVersion: authorization.k8s.io/v1
        kind: SubjectAccessReview
        spec:
          user: system:serviceaccount:{{ns}}:{{account}}
          resourceAttributes: {namespace: {{ns}}, verb: {{verb}}, group: '{{type.Group}}', resource: {{type.Plural}} }
        """).Flag("status", "allowed") == true;

    /// <summary>Why the server would not create an object; null when it would.</summary>
    public string? RefusalOf(string yaml)
    {
        try
        {
            Create(yaml, dryRun: true);
            return null;
        }
        catch (ApiException e)
        {
            return e.Message;
        }
    }

    /// <summary>The version of the newest write of any object.</summary>
    public string Revision() => Send(HttpMethod.Get, "api/v1/namespaces?limit=1").Text("metadata", "resourceVersion")!;

    /// <summary>The changes of a kind after a version, in all namespaces, until the server ends the watch.</summary>
    public async IAsyncEnumerable<(bool IsDeleted, JsonObject Value)> WatchAsync(
        ResourceType type, string version, [EnumeratorCancellation] CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{type.CollectionPath(null)}?watch=1&resourceVersion={version}")
        {
            Version = HttpVersion.Version20,
        };
        using var response = await admin.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
        using var lines = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(cancel));
        while (await lines.ReadLineAsync(cancel) is { } line && JsonNode.Parse(line) is var change && change.Text("type") != "ERROR")
        {
            yield return (change.Text("type") == "DELETED", change.Object("object")!);
        }
    }

    private static string PathOf(ResourceType type, string ns, string name, string subresource = "") =>
        $"{type.CollectionPath(ns)}/{name}{(subresource == "" ? "" : "/" + subresource)}";

    private JsonObject? TryGet(string path)
    {
        var (code, answer) = Exchange(HttpMethod.Get, path, null, "");
        return code == 404 ? null : Checked(code, answer);
    }

    private JsonObject Send(HttpMethod method, string path, JsonNode? body = null, string mediaType = "application/json")
    {
        var (code, answer) = Exchange(method, path, body, mediaType);
        return Checked(code, answer);
    }

    private static JsonObject Checked(int code, string answer) => code < 300
        ? JsonNode.Parse(answer)!.AsObject()
        : throw new ApiException(code, answer.StartsWith('{') ? JsonNode.Parse(answer).Text("message") ?? answer : answer);

    private (int Code, string Answer) Exchange(HttpMethod method, string path, JsonNode? body, string mediaType)
    {
        using var request = new HttpRequestMessage(method, path)
        {
            Content = body is null ? null : new StringContent(body.ToJsonString(), new MediaTypeHeaderValue(mediaType)),
        };
        using var response = admin.Send(request);
        using var text = new StreamReader(response.Content.ReadAsStream());
        return ((int)response.StatusCode, text.ReadToEnd());
    }
}
