using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Sends each gateway of one pool the list of its clusters, with the orders that it is not known to have.</summary>
internal sealed class GatewayCalls(SharedGateways known, GatewayOrders orders)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);
    private (string? Version, TlsCredentials? Credentials) _manager;

    public Dictionary<string, int> Misses { get; private set; } = [];

    /// <returns>Whether a gateway that answers still lacks an order.</returns>
    public async Task<bool> SendAsync(PoolView view, V1Secret? certificates, CancellationToken cancel)
    {
        if (certificates?.ResourceVersion() != _manager.Version)
        {
            _manager = (certificates?.ResourceVersion(), PoolSecrets.Manager(certificates));
        }

        // Terminating gateways are included, because they still have sessions.
        var (pool, pods) = (ObjectKey.Of(view.Pool), view.Gateways.Where(p => p.Status is { Phase: "Running", PodIP: [_, ..] }).ToList());
        var (tenants, problems) = await orders.ListAsync(view.Sharers, cancel);
        var answers = await Task.WhenAll(pods.Select(pod => AskAsync(pod, ListFor(tenants, known.Answer(pool, pod)), cancel)));
        Dictionary<string, IReadOnlyDictionary<string, ServedTenant>> servedByPod = [];
        Dictionary<string, int> misses = [];
        foreach (var (pod, answer) in pods.Zip(answers))
        {
            misses[pod.Name()] = answer is null ? Misses.GetValueOrDefault(pod.Name()) + 1 : 0;
            if ((answer is null ? known.Answer(pool, pod) : With(answer, problems)) is { } served)
            {
                servedByPod[pod.Uid()] = served;
            }
        }

        Misses = misses;
        known.Set(pool, servedByPod);
        return answers.Any(answer => answer is not null && tenants.Exists(tenant => Lacks(answer.Tenants, tenant)));
    }

    private static bool Lacks(IReadOnlyDictionary<string, ServedTenant>? served, ListedTenant tenant) =>
        tenant.Hash is not null && served?.GetValueOrDefault(tenant.Name)?.Hash != tenant.Hash;

    private static TenantList ListFor(List<ListedTenant> tenants, IReadOnlyDictionary<string, ServedTenant>? served)
    {
        int ordersLeft = TenantList.MaxCarried;
        return new TenantList(
            tenants.ConvertAll(tenant => Lacks(served, tenant) && ordersLeft-- > 0 ? tenant : tenant with { Order = null }));
    }

    private static Dictionary<string, ServedTenant> With(TenantListAnswer answer, Dictionary<string, string> problems)
    {
        var served = answer.Tenants.ToDictionary();
        foreach (var (name, problem) in problems)
        {
            served[name] = (served.GetValueOrDefault(name) ?? new(null, null, null)) with { Problem = problem };
        }

        return served;
    }

    private async Task<TenantListAnswer?> AskAsync(V1Pod pod, TenantList list, CancellationToken cancel)
    {
        if (_manager.Credentials is not { } credentials)
        {
            return null;
        }

        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(AnswerLimit);
            using var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync(pod.Status.PodIP, Ports.GatewayLink, limit.Token);
            var tls = new SslStream(client.GetStream());
            using var link = new GatewayLink(tls);
            await credentials.AuthenticateGatewayAsync(tls, limit.Token);
            await link.SendAsync(list, limit.Token);

            // After a reboot, a pod's last address may be another gateway's.
            return await link.ReceiveAsync(limit.Token) is TenantListAnswer answer && answer.Gateway == pod.Name() ? answer : null;
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException
            || (e is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            return null;
        }
    }
}
