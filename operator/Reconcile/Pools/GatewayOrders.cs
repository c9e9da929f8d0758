using k8s;
using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Builds the orders for a pool's gateways from the files that each cluster's own gateways would mount.</summary>
internal sealed class GatewayOrders(ObjectCaches caches, OrderWriter files)
{
    private const int MaxPemBytes = 32 << 10;

    /// <summary>Builds each cluster's entry with its order. Also returns, by cluster, the problem that prevented an order.</summary>
    public async Task<(List<ListedTenant> Tenants, Dictionary<string, string> Problems)> ListAsync(
        IEnumerable<DatabaseCluster> clusters, CancellationToken cancel)
    {
        List<ListedTenant> tenants = [];
        Dictionary<string, string> problems = [];
        HashSet<string> volumes = [];
        files.Expire();
        foreach (var cluster in clusters)
        {
            var listed = new ListedTenant(ObjectKey.Of(cluster).ToString(), SharedGatewayPod.VolumeOf(cluster)!, Hash: null);
            if (!volumes.Add(listed.Volume))
            {
                // Two clusters have the same gateway volume. This one is left out, or its agents would serve the other's clients.
                problems[listed.Name] = "they serve another cluster with the same gateway volume; remove spec.gateway.shared";
                continue;
            }

            try
            {
                listed = await WithOrderAsync(listed, cluster, cancel);
            }
            catch (Exception e) when (e is KubeApiException or HttpRequestException)
            {
                problems[listed.Name] = e.Message;
            }

            tenants.Add(listed);
        }

        return (tenants, problems);
    }

    private async Task<ListedTenant> WithOrderAsync(ListedTenant listed, DatabaseCluster cluster, CancellationToken cancel)
    {
        string own = Names.TlsSecret(cluster.Name(), Names.GatewayGeneration(cluster)), issued = Names.ServerCertificate(cluster.Name());
        if (PoolSecrets.Text(Cached(own), Names.Gateway + ".crt") is null)
        {
            // The gateway's certificate does not exist yet. The cluster's next plan writes it.
            return listed;
        }

        string? given = cluster.Spec.Tls.IssuerRef is null ? cluster.Spec.Tls.SecretName
            : PoolSecrets.Text(Cached(issued), TlsIdentity.CertificateFile) is null ? null : issued;
        var (sleep, kept) = (SharedGatewayPod.SleepOf(cluster), Cached(PoolNames.Logins(cluster.Name())));
        byte[]? logins = null;
        if (sleep is not null && kept?.GetAnnotation(SharedGatewayPod.SleepAnnotation) == sleep)
        {
            kept.Data?.TryGetValue(SharedGatewayPod.LoginsKey, out logins);
        }

        var order = new GatewayOrder(
            await PemAsync(own, TlsIdentity.AuthoritiesFile), await PairAsync(own, Names.Gateway), await PairAsync(own, "server"), logins)
        {
            Given = given is null ? null : await PairAsync(given, "tls"),
        };
        string hash = PodParts.Hash(listed.Volume + KubernetesJson.Serialize(order));
        return listed with { Hash = hash, Order = order, WantedLogins = kept is null ? sleep : null };

        V1Secret? Cached(string name) => caches.Secrets.Get(new(cluster.Namespace(), name));

        async Task<IssuedCertificate> PairAsync(string secret, string stem) =>
            new(await PemAsync(secret, stem + ".crt"), await PemAsync(secret, stem + ".key"));

        async Task<string> PemAsync(string secret, string key) =>
            await files.ReadAsync(cluster.Namespace(), new() { Secret = secret, Key = key }, cancel) is { Length: <= MaxPemBytes } text
                ? text.ToStringUtf8() : "";
    }
}
