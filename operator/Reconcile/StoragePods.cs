using System.Text;
using Grpc.Core;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile;

/// <summary>Connects to the storage pods of one volume. The operator authenticates with the computes' certificate.</summary>
internal static class StoragePods
{
    public static string EndpointOf(V1Pod pod) => $"https://{pod.Host()}:{Ports.StorageGrpc}";

    /// <summary>A client of the ready pods of the cluster's current volume, or of the given one.</summary>
    /// <exception cref="RpcException">The Secret with the certificates is missing or damaged.</exception>
    public static StorageClient Open(ObjectCaches caches, DatabaseCluster cluster, (int Generation, string Id)? volume = null)
    {
        var key = ObjectKey.Of(cluster);
        var (generation, id) = volume ?? (Names.StorageGeneration(cluster), cluster.Status!.VolumeId!);
        string secret = Names.TlsSecret(key.Name, generation);
        try
        {
            var data = caches.Secrets.Get(key with { Name = secret })?.Data ?? throw new TlsFilesException("it is missing");
            string Pem(string name) => data.TryGetValue(name, out byte[]? value) ? Encoding.UTF8.GetString(value) : "";
            var credentials = TlsCredentials.FromPem(id, Pem("compute.crt"), Pem("compute.key"), Pem(TlsIdentity.AuthoritiesFile));
            return new StorageClient(
                () => caches.Pods.OwnedBy(key).Where(p => p.Role() == Names.Storage && p.IsReady() && p.Status.PodIP is [_, ..])
                    .Where(p => Names.StorageGeneration(key.Name, p.Name()) == generation).Select(p => (p.Name(), EndpointOf(p))),
                () => new SocketsHttpHandler { UseProxy = false, ConnectCallback = credentials.ConnectAsync });
        }
        catch (TlsFilesException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"Secret {secret} cannot be used: {e.Message}"));
        }
    }
}
