using System.Globalization;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>
/// What etcd held at one time, to be put back after a test. The API server and the controllers see that as ordinary changes, and no
/// finalizer, grace period or webhook can hold it up.
/// </summary>
internal sealed class EtcdSnapshot(Uri etcd) : IDisposable
{
    /// <summary>etcd's limit.</summary>
    private const int OperationsPerTransaction = 128;

    /// <summary>Keys with one of these belong to the API server, its controllers or <see cref="AdmissionBarrier"/>.</summary>
    private static readonly string[] Kept =
    [
        "/kube-system/", "/registry/ranges/", "/registry/apiregistration.k8s.io/", AdmissionBarrier.Marker,
        "/clusterroles/admin", "/clusterroles/edit", "/clusterroles/view",
    ];

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = etcd };

    /// <summary>Keys and values in base64, as etcd's JSON has them.</summary>
    private Dictionary<string, string> _values = [];
    private long _revision;

    public async Task TakeAsync()
    {
        var all = await RangeAsync(keysOnly: false);
        _values = all.Objects("kvs").ToDictionary(entry => entry.Text("key")!, entry => entry.Text("value")!);
        _revision = Number(all, "header", "revision");
    }

    /// <returns>The keys that had to be deleted or written.</returns>
    public async Task<IReadOnlyList<string>> RestoreAsync()
    {
        var now = (await RangeAsync(keysOnly: true)).Objects("kvs").ToDictionary(e => e.Text("key")!, e => Number(e, "mod_revision"));
        var differing = now.Keys.Union(_values.Keys)
            .Where(key => !(_values.ContainsKey(key) && now.TryGetValue(key, out long changed) && changed <= _revision))
            .Where(key => !Kept.Any(Decode(key).Contains)).ToList();
        foreach (string[] keys in differing.Chunk(OperationsPerTransaction))
        {
            var operations = keys.Select(key => _values.TryGetValue(key, out string? value)
                ? (object)new { request_put = new { key, value } }
                : new { request_delete_range = new { key } });
            _revision = Number(await PostAsync("v3/kv/txn", new { success = operations }), "header", "revision");
        }

        return [.. differing.Select(Decode)];
    }

    public void Dispose() => _http.Dispose();

    private static string Decode(string key) => Encoding.UTF8.GetString(Convert.FromBase64String(key));

    private static long Number(JsonNode node, params ReadOnlySpan<string> path) =>
        long.Parse(node.Text(path)!, CultureInfo.InvariantCulture);

    private Task<JsonNode> RangeAsync(bool keysOnly) =>
        PostAsync("v3/kv/range", new { key = "/registry/"u8.ToArray(), range_end = "/registry0"u8.ToArray(), keys_only = keysOnly });

    private async Task<JsonNode> PostAsync(string path, object body)
    {
        using var response = await _http.PostAsJsonAsync(path, body);
        string answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"etcd answered {path} with {answer}");
        return JsonNode.Parse(answer)!;
    }
}
