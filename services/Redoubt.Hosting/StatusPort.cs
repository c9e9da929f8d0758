using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Hosting;

/// <summary>Configures the port of status and metrics. Its callers are not authenticated, so all limits are low.</summary>
public static class StatusPort
{
    internal const int MaxConnections = 64;
    private const int MaxHeaderBytes = 8 << 10;
    private const int MaxBodyBytes = 4 << 10;

    /// <summary>Listens with limits. At the connection limit, the oldest connection is closed.</summary>
    public static void Configure(KestrelServerOptions kestrel, IPEndPoint at, int maxConnections = MaxConnections)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxHeaderBytes;
        kestrel.Limits.MaxRequestLineSize = MaxHeaderBytes;
        kestrel.Limits.MaxRequestHeaderCount = 50;
        kestrel.Limits.MaxRequestBodySize = MaxBodyBytes;
        kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(10);
        var places = new ConnectionPlaces(maxConnections);
        kestrel.Listen(at, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => async connection =>
            {
                using var place = places.Enter(connection.Abort, out _);
                await next(connection).ConfigureAwait(false);
            });
        });
    }
}
