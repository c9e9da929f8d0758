using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>A copy of the objects of one kind, kept by a watch. It may lag behind the server. Its objects must not be changed.</summary>
internal sealed class WatchedObjects : IAsyncDisposable
{
    private readonly ConcurrentDictionary<(string Namespace, string Name), JsonObject> _objects = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly Task _watching;

    /// <param name="registry">The server.</param>
    /// <param name="type">The kind.</param>
    /// <param name="changed">Is given each version that is written from now on, in order, after the copy has it.</param>
    public WatchedObjects(Registry registry, ResourceType type, Action<JsonObject> changed)
    {
        string version = registry.Revision();
        foreach (var value in registry.List(type))
        {
            _objects[KeyOf(value)] = value;
        }

        _watching = WatchAsync(registry, type, version, changed);
    }

    public IEnumerable<JsonObject> All => _objects.Select(entry => entry.Value);

    public JsonObject? TryGet(string ns, string name) => _objects.GetValueOrDefault((ns, name));

    /// <summary>Takes the answer to a write ahead of the watch.</summary>
    public void Note(JsonObject written)
    {
        lock (_gate)
        {
            if (_objects.TryGetValue(KeyOf(written), out var known) && VersionOf(known) < VersionOf(written))
            {
                _objects[KeyOf(written)] = written;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _watching;
        }
        catch (OperationCanceledException)
        {
            // Ordered.
        }

        _stop.Dispose();
    }

    private static (string, string) KeyOf(JsonObject value) => (value.Namespace(), value.Name());

    private static long VersionOf(JsonObject value) => long.Parse(value.Text("metadata", "resourceVersion")!, CultureInfo.InvariantCulture);

    private async Task WatchAsync(Registry registry, ResourceType type, string version, Action<JsonObject> changed)
    {
        // The server ends the watch of a client that falls behind.
        for (; ; await Task.Delay(100, _stop.Token))
        {
            await foreach (var (isDeleted, value) in registry.WatchAsync(type, version, _stop.Token))
            {
                version = value.Text("metadata", "resourceVersion")!;
                lock (_gate)
                {
                    bool isNews = !_objects.TryGetValue(KeyOf(value), out var known) || VersionOf(known) <= VersionOf(value);
                    if (isNews && isDeleted)
                    {
                        _objects.TryRemove(KeyOf(value), out _);
                    }
                    else if (isNews)
                    {
                        _objects[KeyOf(value)] = value;
                    }
                }

                changed(value);
            }
        }
    }
}
