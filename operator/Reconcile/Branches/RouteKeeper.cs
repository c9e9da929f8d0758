using System.Collections.Concurrent;
using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Branches;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Runs one <see cref="GatewayRoutes"/> for each gateway pod.</summary>
/// <param name="sign">Signs with a cluster's CA.</param>
public sealed class RouteKeeper(
    HttpClient http, Func<ObjectKey, byte[], byte[]> sign, TimeProvider time, ILogger log, CancellationToken stop)
{
    private readonly ConcurrentDictionary<ObjectKey, Dictionary<(string Uid, string Host), Poll>> _clusters = new();
    private readonly Repeats _repeats = new(time);

    /// <summary>Raised with a cluster, and its routes that have changed or for which clients have begun or ceased to wait.</summary>
    public event Action<ObjectKey, IReadOnlySet<string>>? Changed;

    /// <summary>Sets the routes of a cluster and its pods; no pods end its polls. One thread at a time for a cluster.</summary>
    public void Track(ObjectKey cluster, IEnumerable<V1Pod> pods, RouteList routes)
    {
        var before = _clusters.GetValueOrDefault(cluster) ?? [];
        var list = new RouteSet(routes.Routes);
        Dictionary<(string Uid, string Host), Poll> polls = [];
        bool isSame = true;

        // Terminating gateways are included, because they still have sessions.
        foreach (var pod in pods.Where(p => p.Role() == Names.Gateway && p.Status is { Phase: "Running", PodIP.Length: > 0 }))
        {
            var poll = polls[(pod.Uid(), pod.Host())] = before.GetValueOrDefault((pod.Uid(), pod.Host())) ?? PollOf(cluster, pod, list);
            bool takesClients = pod.IsReady() && !pod.IsWithdrawn();
            isSame &= poll.IsReady == takesClients;
            poll.IsReady = takesClients;
            poll.Routes.Want(list);
        }

        if (polls.Count > 0)
        {
            _clusters[cluster] = polls;
        }
        else
        {
            _clusters.TryRemove(cluster, out _);
        }

        foreach (var poll in polls.Values.Except(before.Values))
        {
            _ = Task.Run(() => poll.Routes.RunAsync(time, stop), CancellationToken.None);
        }

        foreach (var poll in before.Values.Except(polls.Values))
        {
            isSame = false;
            poll.Routes.Want(null);
        }

        if (!isSame)
        {
            RaiseChanged(cluster, list.Volumes.Keys);
        }
    }

    /// <summary>Whether a client waits for a branch at any gateway.</summary>
    public bool IsWanted(ObjectKey cluster, string branch) => Polls(cluster).Any(p => p.Routes.Wanted.Contains(branch));

    /// <summary>The volume to which every ready gateway admits a branch's clients; null: there is none.</summary>
    public string? RoutedVolume(ObjectKey cluster, string branch) =>
        Polls(cluster).Where(p => p.IsReady).Select(p => p.Routes.InForce?.Volumes.GetValueOrDefault(branch)).Distinct().ToList()
            is [var one] ? one : null;

    private Dictionary<(string Uid, string Host), Poll>.ValueCollection Polls(ObjectKey cluster) =>
        (_clusters.GetValueOrDefault(cluster) ?? []).Values;

    private void RaiseChanged(ObjectKey cluster, IEnumerable<string> branches)
    {
        if (branches.ToHashSet() is { Count: > 0 } names)
        {
            Changed?.Invoke(cluster, names);
        }
    }

    private Poll PollOf(ObjectKey cluster, V1Pod pod, RouteSet list)
    {
        string address = $"http://{pod.Host()}:{Ports.GatewayHttp}{TenantPod.PathOf(pod)}";
        var poll = new Poll(new GatewayRoutes(http, address, message => sign(cluster, message), list)
        {
            Timeout = TimeSpan.FromSeconds(5),
            WaitSeconds = 20,
        });
        poll.Routes.Heard += branches =>
        {
            if (poll is { IsReady: true, Routes.Problem: { } problem } && !stop.IsCancellationRequested
                && _repeats.IsWorthSaying($"{cluster}", problem, out int times))
            {
                Log.RoutesFailed(log, cluster, pod.Name(), problem, times);
            }

            RaiseChanged(cluster, branches);
        };
        return poll;
    }

    private sealed class Poll(GatewayRoutes routes)
    {
        public volatile bool IsReady;

        public GatewayRoutes Routes => routes;
    }
}
