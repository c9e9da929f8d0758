using System.Net.Http.Json;
using System.Text.Json;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Protocol.Tls;

namespace Redoubt.Orchestration.Branches;

/// <summary>
/// Sends one gateway its cluster's routes, and learns for which branches clients wait. It uses one long poll, however many branches there
/// are. A gateway that has restarted reports no list, and gets it again.
/// </summary>
/// <param name="address">URL of its status port.</param>
/// <param name="sign">Signs with the cluster's CA; null: TLS is off.</param>
/// <param name="first">The routes to send, until <see cref="Want"/> replaces them.</param>
internal sealed class GatewayRoutes(HttpClient http, string address, Func<byte[], byte[]>? sign, RouteSet first)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(25), LongestPause = TimeSpan.FromSeconds(1);
    private readonly Lock _gate = new();
    private RouteSet? _routes = first;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile HashSet<string> _wanted = [];
    private volatile RouteSet? _inForce;
    private volatile string? _problem;
    private volatile bool _isSending;

    /// <summary>Raised after each answer or failure, with the branches that became wanted or routed, or are no longer wanted.</summary>
    public event Action<IReadOnlyList<string>>? Heard;

    /// <summary>The timeout of one request, in addition to the wait of a long poll.</summary>
    public required TimeSpan Timeout { get; init; }

    public required int WaitSeconds { get; init; }

    public IReadOnlySet<string> Wanted => _wanted;

    /// <summary>The routes that the gateway is known to have, or null if they are unknown.</summary>
    public RouteSet? InForce => _inForce;

    /// <summary>Why the last request has failed; null: it has not.</summary>
    public string? Problem => _problem;

    /// <summary>Whether the gateway has the routes that are wanted now, and no request for others is under way.</summary>
    public bool IsCurrent => !_isSending && _inForce?.Hash == Next().Routes?.Hash;

    /// <param name="routes">Null ends <see cref="RunAsync"/>.</param>
    public void Want(RouteSet? routes)
    {
        lock (_gate)
        {
            if (routes?.Hash != _routes?.Hash)
            {
                _changed.SetResult();
                _routes = routes;
                _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    public async Task RunAsync(TimeProvider time, CancellationToken stop)
    {
        GatewayReport? report = null;
        var pause = ShortestPause;
        while (!stop.IsCancellationRequested && Next() is ({ } routes, var changed))
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
            try
            {
                _isSending = report is not null && report.RoutesHash != routes.Hash;
                report = _isSending ? await PutAsync(routes, report!.RoutesNonce ?? "", limit) : await AskAsync(report, changed, limit);
                Note(report, routes, problem: null);
                pause = _inForce == routes ? ShortestPause : pause;
            }
            catch (Exception e) when (e is HttpRequestException or IOException or JsonException or NotSupportedException
                or TlsFilesException or OperationCanceledException or ObjectDisposedException or UnauthorizedAccessException
                or System.Net.Sockets.SocketException)
            {
                report = null;
                Note(report, routes, e.Message);
                await Task.Delay(pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
            }
        }
    }

    private (RouteSet? Routes, Task Changed) Next()
    {
        lock (_gate)
        {
            return (_routes, _changed.Task);
        }
    }

    /// <summary>Waits for news of the gateway, or for another list.</summary>
    private async Task<GatewayReport?> AskAsync(GatewayReport? last, Task changed, CancellationTokenSource limit)
    {
        limit.CancelAfter(last is null ? Timeout : TimeSpan.FromSeconds(WaitSeconds) + Timeout);
        string query = last?.Version is { } seen ? $"?wait={WaitSeconds}&seen={Uri.EscapeDataString(seen)}" : "";
        var asking = http.GetFromJsonAsync($"{address}/status{query}", StatusJson.Gateway, limit.Token);
        if (last is null || await Task.WhenAny(asking, changed) == asking)
        {
            var report = await asking;
            _ = report?.Version ?? throw new JsonException("The status has no version.");
            return report;
        }

        await limit.CancelAsync();
        await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return last;
    }

    private async Task<GatewayReport?> PutAsync(RouteSet routes, string nonce, CancellationTokenSource limit)
    {
        limit.CancelAfter(Timeout);
        using var request = new HttpRequestMessage(HttpMethod.Put, address + RouteList.Path);
        request.Content = new ByteArrayContent(routes.Body);
        if (sign is not null)
        {
            request.Headers.Add(AgentOrder.SignatureHeader, Convert.ToBase64String(sign(RouteList.SignedBytes(nonce, routes.Body))));
        }

        using var response = await http.SendAsync(request, limit.Token);
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"HTTP {(int)response.StatusCode} {await response.Content.ReadAsStringAsync(limit.Token)}");
        }

        var report = await response.Content.ReadFromJsonAsync(StatusJson.Gateway, limit.Token);
        return report?.RoutesHash == routes.Hash ? report : throw new HttpRequestException("It has another list in force.");
    }

    private void Note(GatewayReport? report, RouteSet routes, string? problem)
    {
        var (wanted, before) = (_wanted, _inForce);
        _wanted = [.. report?.Wanted?.Where(name => name.Length > 0) ?? []];
        var unchanged = report?.RoutesHash == before?.Hash ? before : null;
        var now = report?.RoutesHash == routes.Hash ? routes : unchanged;
        _inForce = now;
        _problem = problem;
        _isSending = false;
        var routed = now is null || now == before ? [] : now.Volumes.Except(before?.Volumes ?? []).Select(route => route.Key);
        Heard?.Invoke([.. routed, .. _wanted.Except(wanted), .. wanted.Except(_wanted)]);
    }
}
