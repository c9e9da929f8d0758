using System.Collections.Concurrent;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Sleep;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Watches for clients of a cluster whose primary has no pod, or is about to lose it. It keeps a long poll open at each gateway, which
/// answers as soon as a client waits.
/// </summary>
public sealed class GatewayWatcher(HttpClient http, TimeProvider time, CancellationToken stop)
{
    private const int WaitSeconds = 20;

    /// <summary>A container that restarts is back, or no longer ready, before it has missed so many questions.</summary>
    private const int FailuresOfSilence = 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ObjectKey, Dictionary<(string Name, string Uid, string Address), Poll>> _clusters = new();

    /// <summary>Raised with a cluster when the answer of one of its gateways changes.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>Sets the pods of a cluster whose gateways are asked; none ends its polls. One thread at a time for a cluster.</summary>
    public void Track(ObjectKey cluster, IEnumerable<V1Pod> pods)
    {
        var before = _clusters.GetValueOrDefault(cluster) ?? [];

        // Terminating gateways are included, because they still have sessions.
        var wanted = pods.Where(p => p.Role() == Names.Gateway && p.Status is { Phase: "Running", PodIP.Length: > 0 })
            .Select(p => (p.Metadata.Name, p.Metadata.Uid, Address: $"http://{p.Host()}:{Ports.GatewayHttp}{TenantPod.PathOf(p)}/status"))
            .ToDictionary(id => id, id => before.GetValueOrDefault(id) ?? Start(cluster, id.Address));
        foreach (var (id, poll) in before)
        {
            poll.IsTracked = wanted.ContainsKey(id);
        }

        if (wanted.Count > 0)
        {
            _clusters[cluster] = wanted;
        }
        else
        {
            _clusters.TryRemove(cluster, out _);
        }
    }

    /// <summary>The newest answers, by name of the pod.</summary>
    public IReadOnlyDictionary<string, GatewayAnswer> Answers(ObjectKey cluster) => (_clusters.GetValueOrDefault(cluster) ?? [])
        .Where(p => p.Value.HasAnswer).ToDictionary(p => p.Key.Name, p => p.Value.Answer);

    private Poll Start(ObjectKey cluster, string address)
    {
        var poll = new Poll();
        _ = Task.Run(() => RunAsync(cluster, address, poll), CancellationToken.None);
        return poll;
    }

    private async Task RunAsync(ObjectKey cluster, string address, Poll poll)
    {
        int failures = 0;
        while (poll.IsTracked && !stop.IsCancellationRequested)
        {
            // The first answer must not take the whole wait: the deletion of the pod needs it.
            bool waits = failures == 0 && poll is { HasAnswer: true, Answer: GatewayAnswer.Idle or GatewayAnswer.Unlinked };
            long began = time.GetTimestamp();
            var answer = await AskAsync(address, waits ? WaitSeconds : 0);
            failures = answer == GatewayAnswer.Silent ? failures + 1 : 0;
            if (failures is 0 or >= FailuresOfSilence && (!poll.HasAnswer || poll.Answer != answer) && poll.IsTracked)
            {
                poll.Answer = answer;
                poll.HasAnswer = true;
                Changed?.Invoke(cluster);
            }

            if (answer is GatewayAnswer.Wanted or GatewayAnswer.Silent || (waits && time.GetElapsedTime(began) < Pause))
            {
                await Task.Delay(Pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task<GatewayAnswer> AskAsync(string address, int seconds)
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
            limit.CancelAfter(TimeSpan.FromSeconds(seconds) + Timeout);
            var report = await http.GetFromJsonAsync(seconds > 0 ? $"{address}?wait={seconds}" : address, StatusJson.Gateway, limit.Token);
            return report switch
            {
                { Wanted: { } wanted } when wanted.Contains("") => GatewayAnswer.Wanted,
                { Primary: not null } => GatewayAnswer.Idle,
                _ => GatewayAnswer.Unlinked,
            };
        }
        catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException
            or OperationCanceledException or ObjectDisposedException)
        {
            return GatewayAnswer.Silent;
        }
    }

    private sealed class Poll
    {
        public volatile bool IsTracked = true;
        public volatile bool HasAnswer;
        public volatile GatewayAnswer Answer;
    }
}
