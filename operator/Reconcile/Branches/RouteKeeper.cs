using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>
/// Gives each gateway its cluster's routes, and hears which of them clients wait for: one long poll a gateway, however many branches
/// there are. A gateway that has restarted shows no list, and gets it again.
/// </summary>
/// <param name="http">Reaches the pods.</param>
/// <param name="sign">Signs with a cluster's CA.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Where failures are told.</param>
/// <param name="stop">Ends all polls.</param>
public sealed class RouteKeeper(
    HttpClient http, Func<ObjectKey, byte[], byte[]> sign, TimeProvider time, ILogger log, CancellationToken stop)
{
    private const int WaitSeconds = 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ObjectKey, Dictionary<(string Uid, string Host), Poll>> _clusters = new();
    private readonly Repeats _repeats = new(time);

    /// <summary>Told with a branch that has become wanted or routed, or is no longer.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>Sets the routes of a cluster and its pods; no pods end its polls. One thread at a time for a cluster.</summary>
    public void Track(ObjectKey cluster, IEnumerable<V1Pod> pods, RouteList routes)
    {
        var before = _clusters.GetValueOrDefault(cluster) ?? [];
        var list = new Routes(routes);
        Dictionary<(string Uid, string Host), Poll> polls = [];
        bool isSame = true;

        // A gateway that stops has sessions too.
        foreach (var pod in pods.Where(p => p.Role() == Names.Gateway && p.Status is { Phase: "Running", PodIP.Length: > 0 }))
        {
            var poll = polls[(pod.Uid(), pod.Host())] = before.GetValueOrDefault((pod.Uid(), pod.Host())) ?? new Poll(pod, list);
            bool takesClients = pod.IsReady() && !pod.IsWithdrawn();
            isSame &= poll.IsReady == takesClients;
            poll.IsReady = takesClients;
            poll.Want(list);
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
            _ = Task.Run(() => RunAsync(cluster, poll), CancellationToken.None);
        }

        foreach (var poll in before.Values.Except(polls.Values))
        {
            isSame = false;
            poll.Want(null);
        }

        if (!isSame)
        {
            Tell(cluster, list.Volumes.Keys);
        }
    }

    /// <summary>Whether a client waits for a branch at any gateway.</summary>
    public bool IsWanted(ObjectKey cluster, string branch) => Polls(cluster).Any(p => p.Wanted.Contains(branch));

    /// <summary>The volume to which every ready gateway admits a branch's clients; null: there is none.</summary>
    public string? RoutedVolume(ObjectKey cluster, string branch) =>
        Polls(cluster).Where(p => p.IsReady).Select(p => p.InForce?.Volumes.GetValueOrDefault(branch)).Distinct().ToList() is [var one]
            ? one : null;

    private static bool IsFailure(Exception e) => e is HttpRequestException or IOException or JsonException or NotSupportedException
        or OperationCanceledException or ObjectDisposedException or TlsFilesException;

    private Dictionary<(string Uid, string Host), Poll>.ValueCollection Polls(ObjectKey cluster) =>
        (_clusters.GetValueOrDefault(cluster) ?? []).Values;

    private void Tell(ObjectKey cluster, IEnumerable<string> branches)
    {
        foreach (string branch in branches)
        {
            Changed?.Invoke(cluster with { Name = branch });
        }
    }

    private async Task RunAsync(ObjectKey cluster, Poll poll)
    {
        GatewayReport? report = null;
        while (!stop.IsCancellationRequested && poll.Next() is ({ } list, var changed))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
            try
            {
                report = report is { RoutesNonce: { } nonce } && report.RoutesHash != list.Hash
                    ? await PutAsync(cluster, poll, list, nonce, limit)
                    : await AskAsync(poll, report, changed, limit);
                Note(cluster, poll, report, list);
            }
            catch (Exception e) when (IsFailure(e))
            {
                if (poll.IsReady && !stop.IsCancellationRequested && _repeats.IsWorthSaying($"{cluster}", e.Message, out int times))
                {
                    Log.RoutesFailed(log, cluster, poll.Name, e.Message, times);
                }

                Note(cluster, poll, report = null, list);
                await Task.Delay(Pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Waits for news of the gateway, or for another list.</summary>
    private async Task<GatewayReport?> AskAsync(Poll poll, GatewayReport? last, Task changed, CancellationTokenSource limit)
    {
        var wait = TimeSpan.FromSeconds(WaitSeconds);
        if (last is { Version: null })
        {
            // A gateway of a release without branches.
            await Task.Delay(wait, time, limit.Token);
        }

        limit.CancelAfter(last?.Version is null ? Timeout : wait + Timeout);
        string query = last?.Version is { } seen ? $"?wait={WaitSeconds}&seen={Uri.EscapeDataString(seen)}" : "";
        var asking = http.GetFromJsonAsync($"{poll.Address}/status{query}", StatusJson.Gateway, limit.Token);
        if (last is null || await Task.WhenAny(asking, changed) == asking)
        {
            return await asking ?? throw new JsonException("The status is empty.");
        }

        await limit.CancelAsync();
        await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return last;
    }

    private async Task<GatewayReport?> PutAsync(ObjectKey cluster, Poll poll, Routes list, string nonce, CancellationTokenSource limit)
    {
        limit.CancelAfter(Timeout);
        using var request = new HttpRequestMessage(HttpMethod.Put, poll.Address + RouteList.Path);
        request.Content = new ByteArrayContent(list.Body);
        request.Headers.Add(AgentOrder.SignatureHeader, Convert.ToBase64String(sign(cluster, RouteList.SignedBytes(nonce, list.Body))));
        using var response = await http.SendAsync(request, limit.Token);
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"HTTP {(int)response.StatusCode} {await response.Content.ReadAsStringAsync(limit.Token)}");
        }

        var report = await response.Content.ReadFromJsonAsync(StatusJson.Gateway, limit.Token);
        return report?.RoutesHash == list.Hash ? report : throw new HttpRequestException("It has another list in force.");
    }

    private void Note(ObjectKey cluster, Poll poll, GatewayReport? report, Routes list)
    {
        var (wanted, before) = (poll.Wanted, poll.InForce);
        poll.Wanted = new HashSet<string>(report?.Wanted?.Where(name => name.Length > 0) ?? []);
        var now = poll.InForce = report?.RoutesHash == list.Hash ? list : report?.RoutesHash == before?.Hash ? before : null;
        var routed = now is null || now == before ? [] : now.Volumes.Except(before?.Volumes ?? []).Select(r => r.Key);
        Tell(cluster, [.. routed, .. poll.Wanted.Except(wanted), .. wanted.Except(poll.Wanted)]);
    }

    private sealed class Routes
    {
        public Routes(RouteList list)
        {
            Body = list.ToJson();
            Hash = RouteList.Hash(Body);
            Volumes = list.Routes.Where(r => r.Refusal is null).ToDictionary(r => r.Name, r => r.Volume);
        }

        public byte[] Body { get; }

        public string Hash { get; }

        /// <summary>Of the routes that admit clients, by name.</summary>
        public Dictionary<string, string> Volumes { get; }
    }

    private sealed class Poll(V1Pod pod, Routes first)
    {
        private readonly Lock _gate = new();
        private Routes? _list = first;
        private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private volatile HashSet<string> _wanted = [];
        private volatile Routes? _inForce;
        private volatile bool _isReady;

        public string Name { get; } = pod.Name();

        public string Address { get; } = $"http://{pod.Host()}:{Ports.GatewayHttp}";

        public bool IsReady { get => _isReady; set => _isReady = value; }

        public HashSet<string> Wanted { get => _wanted; set => _wanted = value; }

        public Routes? InForce { get => _inForce; set => _inForce = value; }

        /// <summary>The list that the gateway shall have, and a task that ends when that changes.</summary>
        public (Routes? List, Task Changed) Next()
        {
            lock (_gate)
            {
                return (_list, _changed.Task);
            }
        }

        /// <param name="list">Null ends the poll.</param>
        public void Want(Routes? list)
        {
            lock (_gate)
            {
                if (list?.Hash != _list?.Hash)
                {
                    _changed.SetResult();
                    (_list, _changed) = (list, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
                }
            }
        }
    }
}
