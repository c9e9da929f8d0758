using Grpc.Net.Client;
using Redoubt.Protocol.Tls;

namespace Redoubt.Protocol;

/// <summary>The gRPC channel to a storage process.</summary>
public static class StorageChannel
{
    /// <summary>Connects without a proxy, and gives up on a machine that does not answer within 2 s.</summary>
    /// <param name="identity">Null: no TLS.</param>
    /// <param name="pingAfter">A connection that is silent for so long is tested; null: none is.</param>
    public static SocketsHttpHandler Handler(TlsIdentity? identity, TimeSpan? pingAfter = null) => TlsIdentity.Use(
        new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(2),
            KeepAlivePingDelay = pingAfter ?? Timeout.InfiniteTimeSpan,
            KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
            UseProxy = false,
        },
        identity);

    /// <summary>The channel owns the handler.</summary>
    /// <param name="longestBackoffMs">Between attempts to connect. Left to itself, a channel waits for up to two minutes.</param>
    public static GrpcChannel Open(Uri address, HttpMessageHandler handler, int longestBackoffMs = 250) =>
        GrpcChannel.ForAddress(address, new GrpcChannelOptions
        {
            HttpHandler = handler,
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null, // a row, or a prepared transaction's state, may be as long as a WAL record
            InitialReconnectBackoff = TimeSpan.FromMilliseconds(longestBackoffMs / 5),
            MaxReconnectBackoff = TimeSpan.FromMilliseconds(longestBackoffMs),
        });
}
