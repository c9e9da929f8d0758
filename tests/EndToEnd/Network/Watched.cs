using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>
/// All objects of a kind in a test cluster; while its API server is away, the last that were known. It reads through <c>kube run</c>,
/// as a second cluster is in another network, and on a thread of its own, as the tests may keep the thread pool busy.
/// </summary>
internal sealed class Watched<T> : IDisposable
    where T : IMetadata<V1ObjectMeta>
{
    private readonly CancellationTokenSource _stop = new();
    private readonly string _state;
    private readonly Thread _thread;
    private volatile ImmutableDictionary<string, T> _objects = ImmutableDictionary<string, T>.Empty;

    public Watched(string state, string path, Action changed)
    {
        _state = state;
        _thread = new Thread(() => Run(path, changed)) { IsBackground = true, Name = path };
        _thread.UnsafeStart();
    }

    public IEnumerable<T> Objects => _objects.Values;

    public void Dispose()
    {
        _stop.Cancel();
        _thread.Join();
        _stop.Dispose();
    }

    private static T Parse(JsonElement json) => KubernetesJson.Deserialize<T>(json.GetRawText());

    private void Run(string path, Action changed)
    {
        do
        {
            try
            {
                ListAndWatch(path, changed);
            }
            catch (JsonException)
            {
                // The API server gave no answer, or half of one.
            }
        }
        while (!_stop.Token.WaitHandle.WaitOne(TimeSpan.FromSeconds(2)));
    }

    private void ListAndWatch(string path, Action changed)
    {
        using var list = JsonDocument.Parse(string.Concat(Get($"{path}?resourceVersion=0")));
        _objects = list.RootElement.GetProperty("items").EnumerateArray().Select(Parse).ToImmutableDictionary(o => o.Uid());
        changed();
        string? version = list.RootElement.GetProperty("metadata").GetProperty("resourceVersion").GetString();
        foreach (string line in Get($"{path}?watch=true&resourceVersion={version}"))
        {
            using var change = JsonDocument.Parse(line);
            string? type = change.RootElement.GetProperty("type").GetString();
            if (type == "ERROR")
            {
                return;
            }

            var item = Parse(change.RootElement.GetProperty("object"));
            _objects = type == "DELETED" ? _objects.Remove(item.Uid()) : _objects.SetItem(item.Uid(), item);
            changed();
        }
    }

    private IEnumerable<string> Get(string url)
    {
        string[] arguments = ["-c", "exec \"$0\" run kubectl get --raw \"$1\" 2>/dev/null", LocalCluster.Script, url];
        using var kubectl = Process.Start(
            new ProcessStartInfo("sh", arguments) { RedirectStandardOutput = true, Environment = { ["KUBE_DIR"] = _state } })!;
        using var stopping = _stop.Token.Register(kubectl.Kill);
        try
        {
            while (kubectl.StandardOutput.ReadLine() is { } line)
            {
                yield return line;
            }
        }
        finally
        {
            kubectl.Kill();
        }
    }
}
