using System.Text;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile;

/// <summary>Signs orders with the cluster's CA, sends them to agents, and gives the monitor the answer or the failure.</summary>
public sealed class AgentOrders(HttpClient http, ObjectCaches caches, DataPlaneMonitor monitor, Repeats repeats, ILogger log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public async Task SendAsync(ObjectKey cluster, PlanStep.Order step, CancellationToken cancel)
    {
        var (pod, order) = (step.Pod, step.What);
        if (monitor.Reports(cluster).GetValueOrDefault(pod.Metadata.Name)?.Compute?.OrderNonce is not { } nonce)
        {
            return;
        }

        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(Timeout);
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{pod.Host()}:{Ports.ComputeHttp}{order.Path}");
            request.Headers.Add(AgentOrder.SignatureHeader, Convert.ToBase64String(Sign(cluster, order.SignedBytes(nonce))));
            using var response = await http.SendAsync(request, limit.Token);
            monitor.Ordered(pod, await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync(StatusJson.Compute, limit.Token));
            Log.Ordered(log, cluster, pod.Metadata.Name, order.Action);
        }
        catch (Exception e) when (e is HttpRequestException or JsonException or TlsFilesException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            monitor.Ordered(pod, answer: null);
            if (repeats.IsWorthSaying($"{cluster}/order", e.Message, out int times))
            {
                Log.OrderFailed(log, cluster, pod.Metadata.Name, order.Action, e.Message, times);
            }
        }
    }

    /// <summary>Asks a primary directly whether it sleeps, because the monitor's report may be seconds old.</summary>
    public async Task<bool> IsAsleepAsync(V1Pod pod, CancellationToken cancel)
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(Timeout);
            var report = await http.GetFromJsonAsync($"http://{pod.Host()}:{Ports.ComputeHttp}/status", StatusJson.Compute, limit.Token);
            monitor.Ordered(pod, report);

            // At the beginning of a wake the agent still reports Sleeping, but without a duration.
            return report is { State: ProcessStates.Sleeping, SleepingMs: > 0 };
        }
        catch (Exception e) when (e is HttpRequestException or JsonException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            return false;
        }
    }

    /// <summary>Signs with a cluster's CA. Throws <see cref="TlsFilesException"/> if its Secret is missing or damaged.</summary>
    public byte[] Sign(ObjectKey cluster, byte[] message)
    {
        var secret = caches.Secrets.Get(new ObjectKey(cluster.Namespace, Names.AuthoritySecret(cluster.Name)));
        string Pem(string key) => secret?.Data is { } data && data.TryGetValue(key, out var value) ? Encoding.UTF8.GetString(value) : "";
        using var authority = CertificateAuthority.Load(Pem(TlsIdentity.CertificateFile), Pem(TlsIdentity.KeyFile));
        return authority.Sign(message);
    }
}
