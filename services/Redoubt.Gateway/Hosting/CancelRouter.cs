using System.Net;
using System.Net.Sockets;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>Delivers cancel requests. One may reach any gateway, so a request with an unknown key is forwarded once.</summary>
internal sealed class CancelRouter(GatewayOptions options, IClusters clusters, GatewayMetrics metrics)
{
    private const int MaxForwards = 64;
    private int _forwards;

    /// <summary>Completes when the request has been delivered: a client takes the end of its connection as the sign of that.</summary>
    public async Task CancelAsync(Opening request, bool tls, CancellationToken cancellation)
    {
        string result = "unknown";
        if (CancelKey.Parse(request.Body.Span) is { } key)
        {
            var holders = clusters.All.Select(cluster => cluster.Sessions).Where(sessions => sessions.Count > 0);
            bool[] matches = await Task.WhenAll(holders.Select(sessions => sessions.CancelAsync(key))).WaitAsync(cancellation);
            if (matches.Contains(true))
            {
                result = "matched";
            }
            else if (request.Code == RequestCodes.Cancel && await ForwardAsync(key, tls, cancellation))
            {
                result = "forwarded";
            }
        }

        metrics.Cancels.WithLabels(result).Inc();
    }

    private static async Task ForwardAsync(CancelKey key, DnsEndPoint peer, bool tls, CancellationToken cancellation)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(peer.Host, cancellation);
            await Task.WhenAll(addresses.Select(
                address => key.SendAsync(new IPEndPoint(address, peer.Port), RequestCodes.ForwardedCancel, tls)));
        }
        catch (SocketException)
        {
            // A headless Service without ready pods has no address.
        }
    }

    private async Task<bool> ForwardAsync(CancelKey key, bool tls, CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _forwards) > MaxForwards || options.Peers.Count == 0)
            {
                return false;
            }

            await Task.WhenAll(options.Peers.Select(peer => ForwardAsync(key, peer, tls, cancellation)));
            return true;
        }
        finally
        {
            Interlocked.Decrement(ref _forwards);
        }
    }
}
