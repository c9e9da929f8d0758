using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Hosting;

/// <summary>Accepts connections on the link port, and hands each agent to the cluster whose CA signed its certificate.</summary>
internal sealed class LinkAcceptor(GatewayOptions options, IClusters clusters, ILogger logger)
{
    // All agents connect to a new gateway at once.
    private readonly ConnectionPlaces _handshakes = new(options.TenantsDir is null ? 64 : options.MaxLogins);
    private readonly LogLimit _logLimit = new();

    public async Task ServeAsync(Socket socket)
    {
        var address = Listener.AddressOf(socket.RemoteEndPoint);
        TcpLiveness.Apply(socket);
        Stream stream = new NetworkStream(socket, ownsSocket: true);
        stream = options.Tls is null ? stream : new SslStream(stream);
        using var link = new GatewayLink(stream);
        var agent = new AgentLink(link, address);
        var (cluster, greeting) = await AcceptAsync(stream, link, agent);
        if (cluster is not null)
        {
            await cluster.Links.ServeAsync(socket, stream, link, agent, greeting);
        }
        else if (greeting is TenantList list && clusters.Take(list) is { } answer)
        {
            await link.SendAsync(answer, CancellationToken.None);
        }
    }

    /// <summary>Makes the handshake and reads the first state or list; nulls for a peer that is not admitted.</summary>
    private async Task<(ClusterGateway?, LinkMessage?)> AcceptAsync(Stream stream, GatewayLink link, AgentLink agent)
    {
        using var timeout = new CancellationTokenSource(options.LoginTimeout);
        using var place = _handshakes.Enter(stream.Dispose, out _);
        try
        {
            var cluster = clusters.OfAgent("");
            if (stream is SslStream tls)
            {
                await TlsCredentials.AuthenticateAgentByNameAsync(
                    tls, name => ((cluster = clusters.OfAgent(name))?.Options ?? options).Tls!.Current, timeout.Token);
            }

            var first = await link.ReceiveAsync(timeout.Token);
            if (first is Logins logins)
            {
                agent.Logins = logins;
                first = await link.ReceiveAsync(timeout.Token);
            }

            return (cluster, first);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException or ObjectDisposedException
            or NotSupportedException)
        {
            if (e is AuthenticationException && _logLimit.Allows())
            {
                logger.LinkRefused(agent.Address, e.Message);
            }

            return default;
        }
    }
}
