using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Values;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Sockets;

namespace Redoubt.Gateway.Hosting;

/// <summary>Takes a client from its first byte to ReadyForQuery, and hands it to the sessions.</summary>
/// <remarks>
/// Anybody can open connections, so those without a startup packet and those that are not authenticated have a limit each, at which the
/// oldest is closed. Silent sockets thus displace only each other.
/// </remarks>
internal sealed class ClientServer(GatewayOptions options, RouteTable routes, ISessions sessions, GatewayMetrics metrics, ILogger logger)
{
    private static readonly byte[] ReadyForQuery = new MessageBuilder('Z').Byte('I').ToArray();
    private static readonly TimeSpan ErrorTimeout = TimeSpan.FromSeconds(1);
    private readonly ConnectionPlaces _opening = new(options.MaxLogins);
    private readonly ConnectionPlaces _authenticating = new(options.MaxLogins);
    private readonly CancelRouter _cancels = new(options, sessions, metrics);
    private readonly LogLimit _logLimit = new();
    private readonly PlaintextRetries _retries = new(options.Peers);
    private int _admitted;
    private int _logins;

    /// <summary>Clients between their startup packet and their session or their refusal.</summary>
    public int Logins => Volatile.Read(ref _logins);

    /// <param name="socket">Just accepted.</param>
    /// <param name="isForBranch">Whether its port serves only branches.</param>
    /// <param name="stopping">Ends logins. Cancel requests are still served.</param>
    public async Task ServeAsync(Socket socket, bool isForBranch, CancellationToken stopping)
    {
        var address = Listener.AddressOf(socket.RemoteEndPoint);
        Connections.KeepAlive(socket);
        var client = new Connection(new WireStream(socket), null);
        bool adopted = false;
        Opening? opening = null;
        try
        {
            if ((opening = await OpenAsync(client, address)) is not null)
            {
                Interlocked.Increment(ref _logins);
                adopted = await TryLogInAsync(client, address, opening with { IsForBranch = isForBranch }, stopping);
            }
        }
        catch (RefusedException e)
        {
            if (opening is not null && BranchOption.NamedBy(opening.ServerName, options.Domains) is not null && !isForBranch)
            {
                await _retries.ExpectAsync(address, opening.Body, e);
            }

            await RefuseAsync(client, address, e);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException)
        {
            // A port scan or a health check: nothing to log or count.
        }
        finally
        {
            Interlocked.Add(ref _logins, opening is null ? 0 : -1);
            if (!adopted)
            {
                client.Dispose();
            }
        }
    }

    /// <summary>A place's callback. It may run after its connection has ended.</summary>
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

    private static IDisposable Enter(ConnectionPlaces places, CancellationTokenSource displaced) =>
        places.Enter(() => Displace(displaced), out _);

    /// <returns>The startup packet; null when the connection has nothing more to do.</returns>
    private async Task<Opening?> OpenAsync(Connection client, IPAddress address)
    {
        using var timeout = new CancellationTokenSource(options.LoginTimeout);
        using var place = Enter(_opening, timeout);
        var opening = await Opening.ReadAsync(client, options, routes.Cluster.Policy, timeout.Token);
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

    private async Task<bool> TryLogInAsync(Connection client, IPAddress address, Opening opening, CancellationToken stopping)
    {
        using var login = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var place = Enter(_authenticating, login);
        bool counted = false;
        try
        {
            login.Token.ThrowIfCancellationRequested();
            var connector = await CreateConnectorAsync(client, address, opening, login.Token);
            var prompt = new ClientPrompt(client, opening.Binding, options, login.Token);
            var backend = await connector.LogInAsync(prompt, Admit, login.Token);
            try
            {
                Admit();
                var key = await GreetAsync(client, prompt, backend, connector.Startup, login);
                metrics.Logins.WithLabels("ok").Inc();
                sessions.Adopt(new LoggedInClient(client, key, connector), backend);
                return true;
            }
            catch
            {
                backend.Dispose();
                throw;
            }
            finally
            {
                connector.Route.EndLogin();
            }
        }
        catch (OperationCanceledException)
        {
            throw stopping.IsCancellationRequested
                ? new RefusedException(SqlStates.CannotConnectNow, "the gateway is shutting down; connect again")
                : new RefusedException(SqlStates.TooManyConnections, "too many logins are under way at the gateway; connect again");
        }
        catch (Exception e) when (e is ClientLostException || Connections.IsBroken(e))
        {
            metrics.Logins.WithLabels(e is ClientLostException { TimedOut: true } ? "timeout" : "abandoned").Inc();
            return false;
        }
        finally
        {
            Interlocked.Add(ref _admitted, counted ? -1 : 0);
        }

        void Admit()
        {
            if (!counted)
            {
                counted = true;
                place.Dispose();
                if (Interlocked.Increment(ref _admitted) + sessions.Count > options.MaxClients)
                {
                    throw new RefusedException(SqlStates.TooManyConnections, "sorry, too many clients already at the gateway");
                }
            }
        }
    }

    private async Task<BackendConnector> CreateConnectorAsync(
        Connection client, IPAddress address, Opening opening, CancellationToken cancellation)
    {
        var startup = StartupPacket.Parse(opening.Code, opening.Body.Span);
        startup.Id = startup.Replication == ReplicationMode.None ? SessionId.New : null;
        if (startup.Negotiation is { } negotiation)
        {
            await client.WriteAsync(negotiation, cancellation);
        }

        if (client.Tls is null && _retries.Take(address, opening.Body.Span) is { } earlier)
        {
            throw new RefusedException(earlier.SqlState, earlier.Message);
        }

        var route = await FindRouteAsync(opening.ServerName, startup.Branch, cancellation);
        if (opening.IsForBranch && route == routes.Cluster)
        {
            throw new RefusedException(
                SqlStates.ConnectionRejected,
                "this address serves only branches, and the connection names none; "
                + $"use the branch's host name with sslmode=require, or the options \"-c {BranchOption.Name}=NAME\"");
        }

        var request = new HbaRequest(
            address, client.Tls is not null, startup.Replication == ReplicationMode.Physical ? null : startup.Database);
        return new BackendConnector(route, startup, request, sessions, options);
    }

    private async Task<Route> FindRouteAsync(string serverName, string? branch, CancellationToken cancellation)
    {
        try
        {
            string name = BranchOption.SelectRoute(serverName, options.Domains, branch);
            var route = await routes.FindAsync(name, options.WaitTimeout, cancellation) ?? throw new RefusedException(
                SqlStates.ConnectionRejected, $"branch {UserText.Quote(name)} does not exist; check the host name and {BranchOption.Name}");
            route.ThrowIfRefused();
            return route;
        }
        catch (RefusedException e) when (BranchOption.NamedBy(serverName, options.Domains) is not null)
        {
            // After AuthenticationOk libpq does not retry without TLS, so its user sees only this error.
            throw new RefusedException(e.SqlState, e.Message)
            {
                Response = [.. ClientPrompt.Request(AuthenticationCodes.Ok, []), .. e.Response],
            };
        }
    }

    private async Task<CancelKey> GreetAsync(
        Connection client, ClientPrompt prompt, Backend backend, StartupPacket startup, CancellationTokenSource login)
    {
        (startup.Id, startup.IsPooled) = (SessionId.In(backend.Greeting), backend.Report is not null);
        var key = CancelKey.Create(startup.Id ?? backend.ProcessId, startup.Protocol);
        byte[] greeting =
        [
            .. prompt.SaslFinal, .. ClientPrompt.Request(AuthenticationCodes.Ok, []),
            .. backend.Greeting.SelectMany(message => message.Bytes), .. key.ToBackendKeyData(), .. ReadyForQuery,
        ];
        login.CancelAfter(options.LoginTimeout);
        await client.WriteAsync(greeting, login.Token);
        return key;
    }

    private async Task RefuseAsync(Connection client, IPAddress address, RefusedException refusal)
    {
        string result = refusal.SqlState switch
        {
            SqlStates.InvalidAuthorization or SqlStates.InvalidPassword => "denied",
            SqlStates.CannotConnectNow or SqlStates.AdminShutdown => "unavailable",
            SqlStates.TooManyConnections => "too_many",
            SqlStates.ProtocolViolation or SqlStates.FeatureNotSupported or SqlStates.InvalidParameterValue => "invalid",
            _ => "error",
        };
        metrics.Logins.WithLabels(result).Inc();
        if (result != "invalid" && _logLimit.Allows())
        {
            string reason = string.Concat(refusal.Message.Select(c => char.IsControl(c) ? '?' : c));
            logger.LoginRefused(address, refusal.SqlState, reason);
        }

        using var timeout = new CancellationTokenSource(ErrorTimeout);
        try
        {
            await client.WriteAsync(refusal.Response, timeout.Token);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException)
        {
            // The client has not waited for it.
        }
    }
}
