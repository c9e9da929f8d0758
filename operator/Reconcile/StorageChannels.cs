using System.Text;
using Grpc.Net.Client;
using k8s.Models;
using Redoubt.Operator.Planning;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile;

/// <summary>gRPC channels to the storage pods of one volume. The operator shows the computes' certificate.</summary>
public sealed class StorageChannels : IDisposable
{
    /// <param name="volumeId">Of the volume.</param>
    /// <param name="pods">Its storage pods; those without an address are left out.</param>
    /// <param name="certificates">The Secret with its processes' certificates.</param>
    /// <exception cref="TlsFilesException">They are of no use.</exception>
    public StorageChannels(string volumeId, IEnumerable<V1Pod> pods, V1Secret certificates)
    {
        string Pem(string key) => certificates.Data.TryGetValue(key, out var value) ? Encoding.UTF8.GetString(value) : "";
        var credentials = TlsCredentials.FromPem(volumeId, Pem("compute.crt"), Pem("compute.key"), Pem(TlsIdentity.AuthoritiesFile));
        All =
        [
            .. pods.Where(p => p.Status?.PodIP is { Length: > 0 }).Select(p => (p, GrpcChannel.ForAddress(
                $"https://{p.Host()}:{Ports.StorageGrpc}",
                new GrpcChannelOptions
                {
                    HttpHandler = new SocketsHttpHandler { UseProxy = false, ConnectCallback = credentials.ConnectAsync },
                    DisposeHttpClient = true,
                }))),
        ];
    }

    /// <summary>Each pod with its channel.</summary>
    public IReadOnlyList<(V1Pod Pod, GrpcChannel Channel)> All { get; }

    public void Dispose()
    {
        foreach (var (_, channel) in All)
        {
            channel.Dispose();
        }
    }
}
