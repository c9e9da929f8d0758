using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Gateways;

/// <summary>Resolves the gateways' host names, and keeps one connection open to each of their addresses. Not thread-safe.</summary>
/// <param name="identity">For mutual TLS; null: none.</param>
/// <param name="serve">Runs a connection until it ends.</param>
internal sealed class GatewayDialer(TlsIdentity? identity, Func<GatewayConnection, CancellationToken, Task> serve, ILogger logger)
{
    private const int FirstRetryMs = 20;
    private const int LongestRetryMs = 500;

    /// <summary>A gateway that starts together with the compute is not worth a warning.</summary>
    private const int WarnAfterMs = 5_000;

    private readonly Dictionary<IPEndPoint, (CancellationTokenSource Stop, Task Running)> _dials = [];
    private readonly Dictionary<DnsEndPoint, IPEndPoint[]> _found = [];

    /// <summary>Completes when all connections have ended.</summary>
    public Task Ended => Task.WhenAll(_dials.Values.Select(dial => dial.Running));

    /// <summary>Resolves the names, and starts and ends connections. A name that does not resolve keeps its last addresses.</summary>
    /// <param name="stop">Ends the lookups, and keeps the connections from being made again.</param>
    public async Task UpdateAsync(IReadOnlyList<DnsEndPoint> gateways, TimeSpan timeout, CancellationToken stop)
    {
        using var limit = stop.WithTimeout(timeout);
        var lookups = gateways.Select(gateway => ResolveAsync(gateway, limit.Token));
        await foreach (var lookup in Task.WhenEach(lookups).ConfigureAwait(false))
        {
            if (await lookup.ConfigureAwait(false) is (var gateway, [_, ..] addresses))
            {
                _found[gateway] = addresses;
                foreach (var address in addresses.Where(address => !_dials.ContainsKey(address)))
                {
                    var removed = new CancellationTokenSource();
                    _dials[address] = (removed, KeepAsync(address, removed.Token, stop));
                }
            }
        }

        _found.Keys.Except(gateways).ToList().ForEach(gateway => _found.Remove(gateway));
        foreach (var address in _dials.Keys.Except(_found.Values.SelectMany(addresses => addresses)).ToList())
        {
            _dials.Remove(address, out var dial);
            await dial.Stop.CancelAsync().ConfigureAwait(false);
            await dial.Running.ConfigureAwait(false);
            dial.Stop.Dispose();
        }
    }

    private static async Task<(DnsEndPoint Gateway, IPEndPoint[] Addresses)> ResolveAsync(DnsEndPoint gateway, CancellationToken limit)
    {
        try
        {
            var addresses = IPAddress.TryParse(gateway.Host, out var address) ? [address]
                : await Dns.GetHostAddressesAsync(gateway.Host, limit).WaitAsync(limit).ConfigureAwait(false);
            return (gateway, [.. addresses.Select(found => new IPEndPoint(found, gateway.Port))]);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ArgumentException)
        {
            return (gateway, []);
        }
    }

    private async Task KeepAsync(IPEndPoint address, CancellationToken removed, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(removed, stop);
        long downSince = Environment.TickCount64;
        string? warned = null;
        for (int pause = FirstRetryMs; !either.IsCancellationRequested; pause = Math.Min(2 * pause, LongestRetryMs))
        {
            string problem = "it has closed the link";
            long linkedAt = long.MaxValue;
            try
            {
                using var connection = await GatewayConnection.OpenAsync(address, identity, either.Token).ConfigureAwait(false);
                linkedAt = Environment.TickCount64;
                await serve(connection, removed).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
            {
                problem = e is OperationCanceledException ? "it does not answer" : e.Message;
            }

            // In TLS 1.3 a refused certificate shows only after the handshake, as a link that ends at once.
            if (linkedAt < Environment.TickCount64 - LongestRetryMs)
            {
                downSince = Environment.TickCount64;
                warned = null;
                pause = FirstRetryMs;
            }
            else if (Environment.TickCount64 - downSince >= WarnAfterMs && problem != warned && !either.IsCancellationRequested)
            {
                warned = problem;
                logger.GatewayUnreachable(address, problem);
            }

            await Task.Delay(pause, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
