using System.Diagnostics;
using System.Text.Json;
using Redoubt.Control.Gateway;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>Keeps the gateway's list of branches current, and starts a compute for each branch for which a client waits there.</summary>
internal sealed class BranchRouting(BranchHost host, BranchCatalog catalog, BranchComputes computes) : IDisposable
{
    private const int LongPollSeconds = 120;

    /// <summary>Between two requests while the gateway starts.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);

    /// <summary>For a gateway to listen and to take the list.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(5);

    /// <summary>A gateway that is only slow is waited for: without the list it refuses the URI that a command is about to print.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly SemaphoreSlim _sending = new(1);

    /// <summary>Sends the list unless the gateway has it, and waits for a gateway that is starting.</summary>
    /// <returns>Why the gateway does not have it; null: it does, or there is nothing to send.</returns>
    public async Task<string?> SendAsync(CancellationToken cancellation)
    {
        await _sending.WaitAsync(cancellation);
        try
        {
            for (var clock = Stopwatch.StartNew(); catalog.IsKnown && host.Gateway() is { } gateway; await Task.Delay(Pause, cancellation))
            {
                string? problem = await StatusReader.IsListeningAsync(gateway) ? await TrySendAsync(gateway, cancellation)
                    : $"the gateway is {(gateway.State == ManagedProcess.Running ? ProcessStates.Starting : gateway.State)}";
                if (problem is null || clock.Elapsed > RetryTime || !await gateway.IsKeptAliveAsync())
                {
                    return problem;
                }
            }

            return null;
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>Serves the gateway's wishes until cancelled. Without a branch or a gateway it waits for the signal.</summary>
    public async Task RunAsync(ChangeSignal changed, CancellationToken cancellation)
    {
        GatewayReport? report = null;
        Task<GatewayReport?>? poll = null;
        while (true)
        {
            var next = changed.Next;

            // Also after a change here: a compute that was being removed when the client came has ended by now.
            foreach (var branch in (report?.Wanted ?? []).Select(catalog.Find).OfType<Branch>())
            {
                _ = computes.Start(branch);
            }

            if (poll is null && host.Gateway() is { Pid: not null } gateway && catalog.Live.Count > 0)
            {
                poll = AskAsync(gateway, report?.Version ?? "0", cancellation);
            }

            await Task.WhenAny(poll ?? next, next).WaitAsync(cancellation);
            if (poll is { IsCompleted: true })
            {
                (report, poll) = (await poll, null);
                await Task.Delay(report is null ? Pause : TimeSpan.Zero, cancellation);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<string?> TrySendAsync(ManagedProcess gateway, CancellationToken cancellation)
    {
        var routes = catalog.Live.OrderBy(b => b.Name, StringComparer.Ordinal)
            .Select(branch => new BranchRoute(branch.Name, branch.Volume) { Refusal = RefusalOf(branch) });
        byte[] body = new RouteList([.. routes]).ToJson();
        if (await AskAsync(gateway, seen: null, cancellation) is not { } report)
        {
            return "the gateway does not answer";
        }

        if (report.RoutesHash == RouteList.Hash(body))
        {
            return null;
        }

        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, $"http://{gateway.Is.Http}{RouteList.Path}");
            request.Content = new ByteArrayContent(body);
            if (!host.Spec.WithoutTls)
            {
                using var authority = CertificateAuthority.Load(
                    await File.ReadAllTextAsync(host.Paths.AuthorityCertificate, cancellation),
                    await File.ReadAllTextAsync(host.Paths.AuthorityKey, cancellation));
                byte[] signature = authority.Sign(RouteList.SignedBytes(report.RoutesNonce ?? "", body));
                request.Headers.Add(AgentOrder.SignatureHeader, Convert.ToBase64String(signature));
            }

            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(RequestTimeout);
            using var answer = await _http.SendAsync(request, timeout.Token);
            return answer.IsSuccessStatusCode ? null
                : $"the gateway refuses the list of branches: {(await answer.Content.ReadAsStringAsync(timeout.Token)).Trim()}";
        }
        catch (Exception e) when (IsTransient(e, cancellation) || e is TlsFilesException or UnauthorizedAccessException)
        {
            return $"the gateway cannot be given the list of branches: {e.Message.TrimEnd('.')}";
        }
    }

    private string? RefusalOf(Branch branch) => catalog.DetachedInto(branch.Volume) is { } cluster
        ? $"it is being detached into the cluster {cluster}"
        : catalog.IsUndecided(branch.Name) ? BranchCatalog.OpenReset
        : computes.Of(branch.Volume)?.Failure;

    /// <summary>The gateway's status: at once, or when its version is no longer the one seen. Null: it does not answer.</summary>
    private async Task<GatewayReport?> AskAsync(ManagedProcess gateway, string? seen, CancellationToken cancellation)
    {
        string query = seen is null ? "" : $"?wait={LongPollSeconds}&seen={seen}";
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(RequestTimeout + TimeSpan.FromSeconds(seen is null ? 0 : LongPollSeconds));
        try
        {
            byte[] answer = await _http.GetByteArrayAsync($"http://{gateway.Is.Http}/status{query}", timeout.Token);
            return JsonSerializer.Deserialize(answer, StatusJson.Gateway);
        }
        catch (Exception e) when (IsTransient(e, cancellation))
        {
            return null;
        }
    }

    private static bool IsTransient(Exception e, CancellationToken cancellation) =>
        e is HttpRequestException or IOException or JsonException or System.Net.Sockets.SocketException
        || (e is OperationCanceledException && !cancellation.IsCancellationRequested);
}
