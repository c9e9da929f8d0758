using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Secrets;

/// <summary>
/// Watches the users' own Secrets that clusters name. Each has a watch by its name, as in the kubelet, so a rotation is seen at once and
/// the operator never receives a Secret that no cluster names.
/// </summary>
public sealed class UserSecrets(KubeApi api, ILogger log, CancellationToken stop)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ObjectKey, Watch> _watches = [];

    /// <summary>Raised for each cluster that names a Secret which has been read or has changed.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>Sets which Secrets a cluster names, and returns those that have been read. Null stands for a missing one.</summary>
    public IReadOnlyDictionary<string, V1Secret?> Track(ObjectKey cluster, IEnumerable<string> names)
    {
        var wanted = names.Select(name => cluster with { Name = name }).ToHashSet();
        lock (_gate)
        {
            foreach (var (key, watch) in _watches.Where(each => each.Value.Clusters.Contains(cluster)).ToList())
            {
                if (!wanted.Contains(key) && watch.Clusters.Remove(cluster) && watch.Clusters.Count == 0)
                {
                    _watches.Remove(key);
                    watch.Unwanted.SetResult();
                }
            }

            var read = new Dictionary<string, V1Secret?>();
            foreach (var key in wanted)
            {
                var watch = _watches.GetValueOrDefault(key) ?? Start(key);
                watch.Clusters.Add(cluster);
                if (watch.Informer.Synced.IsCompletedSuccessfully)
                {
                    read[key.Name] = watch.Informer.Get(key);
                }
            }

            return read;
        }
    }

    private Watch Start(ObjectKey key)
    {
        var informer = new Informer<V1Secret>(api, key.Namespace, null, _ => null, log) { FieldSelector = $"metadata.name={key.Name}" };
        var watch = new Watch(informer);
        informer.Changed += (_, _) => Notify(watch);
        _watches[key] = watch;
        _ = Task.Run(() => RunAsync(watch), stop);
        return watch;
    }

    private async Task RunAsync(Watch watch)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = watch.Informer.RunAsync(ending.Token);

        // The first list changes nothing if the Secret is missing, but its clusters wait for that answer too.
        await Task.WhenAny(watch.Informer.Synced, watch.Unwanted.Task, running);
        Notify(watch);
        await Task.WhenAny(watch.Unwanted.Task, running);
        await ending.CancelAsync();
        await running;
    }

    private void Notify(Watch watch)
    {
        List<ObjectKey> clusters;
        lock (_gate)
        {
            clusters = [.. watch.Clusters];
        }

        clusters.ForEach(cluster => Changed?.Invoke(cluster));
    }

    private sealed record Watch(Informer<V1Secret> Informer)
    {
        public HashSet<ObjectKey> Clusters { get; } = [];

        public TaskCompletionSource Unwanted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
