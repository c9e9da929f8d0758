using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Gateway.Hosting;

/// <summary>Accepts a client: negotiates TLS, reads the startup packet, and hands the client to its cluster.</summary>
/// <remarks>
/// Anybody can open connections. So the connections without a startup packet have a limit here, and those that are authenticating have
/// another in <see cref="LoginServer"/>. At a limit the oldest connection is closed, so silent sockets displace only each other.
/// </remarks>
internal sealed class ClientServer(GatewayOptions options, IClusters clusters, GatewayMetrics metrics, ILogger logger)
{
    private readonly ConnectionPlaces _opening = new(options.MaxLogins);
    private readonly CancelRouter _cancels = new(options, clusters, metrics);
    private readonly Refusals _refusals = new(metrics, logger);
    private readonly PlaintextRetries _retries = new(options.Peers);

    /// <param name="isForBranch">Whether the client's port serves only branches.</param>
    /// <param name="branch">The only branch that the port serves; null if the client selects one.</param>
    public async Task ServeAsync(Socket socket, bool isForBranch, string? branch = null)
    {
        var address = Listener.AddressOf(socket.RemoteEndPoint);
        Connections.KeepAlive(socket);
        var client = new Connection(new WireStream(socket), null);
        bool adopted = false;
        try
        {
            adopted = await OpenAsync(client, address) is { } opening
                && await HandOverAsync(client, address, opening with { IsForBranch = isForBranch }, branch);
        }
        catch (RefusedException e)
        {
            await _refusals.SendAsync(client, address, e);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException)
        {
            // A port scan or a health check: nothing to log or count.
        }
        finally
        {
            if (!adopted)
            {
                client.Dispose();
            }
        }
    }

    /// <summary>Cancels the oldest connection when a limit is reached. That connection may have ended already.</summary>
    public static void Displace(CancellationTokenSource displaced)
    {
        try
        {
            _ = displaced.CancelAsync();
        }
        catch (ObjectDisposedException)
        {
            // It has just ended by itself.
        }
    }

    /// <returns>The startup packet; null when the connection has nothing more to do.</returns>
    private async Task<Opening?> OpenAsync(Connection client, IPAddress address)
    {
        using var timeout = new CancellationTokenSource(options.LoginTimeout);
        using var place = _opening.Enter(() => Displace(timeout), out _);
        var opening = await Opening.ReadAsync(client, options, TlsSettingsFor, timeout.Token);
        if (opening?.Code == RequestCodes.RefusalNotice)
        {
            await _retries.ReceiveAsync(address, opening.Body, timeout.Token);
            return null;
        }

        if (opening?.Code is not (RequestCodes.Cancel or RequestCodes.ForwardedCancel))
        {
            return opening;
        }

        await _cancels.CancelAsync(opening, client.Tls is not null, timeout.Token);
        if (client.Tls is { } tls)
        {
            // libpq reports a failed cancel request when TLS ends without close_notify.
            await tls.ShutdownAsync();
        }

        return null;
    }

    private (ServerCertificate, LoginPolicy) TlsSettingsFor(string serverName) => clusters.NamedBy(serverName).Cluster is { } cluster
        ? (cluster.Options.ServerTls!.Current, cluster.Routes.Cluster.Policy)
        : (options.ServerTls!.Current, LoginPolicy.Default);

    private async Task<bool> HandOverAsync(Connection client, IPAddress address, Opening opening, string? branchOfPort)
    {
        var startup = StartupPacket.Parse(opening.Code, opening.Body.Span);
        if (client.Tls is null && _retries.Take(address, opening.Body.Span) is { } earlier)
        {
            throw new RefusedException(earlier.SqlState, earlier.Message);
        }

        var (cluster, branch) = clusters.NamedBy(opening.ServerName);
        if (branchOfPort is not null)
        {
            branch = branchOfPort;
        }
        else if (opening.IsForBranch && BranchUser.Read(startup.SentUser, branch ?? startup.Branch, clusters.Serves) is { } selected)
        {
            startup = StartupPacket.Parse(opening.Code, opening.Body.Span, selected);
        }

        try
        {
            cluster = clusters.Select(cluster, startup.Cluster);
        }
        catch (RefusedException e) when (client.Tls is not null)
        {
            // Without TLS, the option alone would select a cluster.
            if (startup.Cluster is not null && cluster is not null)
            {
                await _retries.ExpectAsync(address, opening.Body, e);
            }

            throw Refusals.WithoutRetry(e);
        }

        return await cluster.Logins.ServeAsync(new Arrival(client, address, opening, startup, branch), _retries);
    }
}
