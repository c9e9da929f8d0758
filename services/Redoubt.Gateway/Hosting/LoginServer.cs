using System.Diagnostics.CodeAnalysis;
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

/// <summary>Logs a client of one cluster in, from its startup packet to ReadyForQuery, and hands it to the sessions.</summary>
[SuppressMessage("Design", "CA1001", Justification = "No member holds a handle or a timer.")]
internal sealed class LoginServer(GatewayOptions options, RouteTable routes, ISessions sessions, GatewayMetrics metrics, ILogger logger)
{
    private static readonly byte[] ReadyForQuery = new MessageBuilder('Z').Byte('I').ToArray();

    /// <summary>How long a stop waits for the last logins to get their error.</summary>
    private static readonly TimeSpan RefusalsTimeout = TimeSpan.FromSeconds(10);
    private readonly ConnectionPlaces _authenticating = new(options.MaxLogins);
    private readonly Refusals _refusals = new(metrics, logger);
    private readonly CancellationTokenSource _refusing = new();
    private int _admitted;
    private int _logins;

    /// <summary>The number of clients that have sent a startup packet, and have neither a session nor a refusal yet.</summary>
    public int Count => Volatile.Read(ref _logins);

    /// <returns>Whether the sessions own the connection now.</returns>
    public async Task<bool> ServeAsync(Arrival arrival, PlaintextRetries retries)
    {
        Interlocked.Increment(ref _logins);
        try
        {
            return await TryLogInAsync(arrival, _refusing.Token);
        }
        catch (RefusedException e)
        {
            if (arrival is { NamedBranch: not null, Opening.IsForBranch: false })
            {
                await retries.ExpectAsync(arrival.Address, arrival.Opening.Body, e);
            }

            await _refusals.SendAsync(arrival.Client, arrival.Address, e);
            return false;
        }
        finally
        {
            Interlocked.Decrement(ref _logins);
        }
    }

    /// <summary>Refuses all logins, those under way too.</summary>
    public async Task EndAsync()
    {
        await _refusing.CancelAsync();
        _ = await Polling.UntilAsync(() => Count <= 0, TimeSpan.FromMilliseconds(5), RefusalsTimeout, CancellationToken.None);
    }

    private async Task<bool> TryLogInAsync(Arrival arrival, CancellationToken stopping)
    {
        var client = arrival.Client;
        using var login = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var place = _authenticating.Enter(() => ClientServer.Displace(login), out _);
        bool counted = false;
        try
        {
            login.Token.ThrowIfCancellationRequested();
            var connector = await CreateConnectorAsync(arrival, login.Token);
            var prompt = new ClientPrompt(client, arrival.Opening.Binding, options, login.Token);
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

    private async Task<BackendConnector> CreateConnectorAsync(Arrival arrival, CancellationToken cancellation)
    {
        var (client, address, opening, startup, named) = arrival;
        startup.Id = startup.Replication == ReplicationMode.None ? SessionId.New : null;
        if (startup.Negotiation is { } negotiation)
        {
            await client.WriteAsync(negotiation, cancellation);
        }

        var route = await FindRouteAsync(named, startup.Branch, cancellation);
        if (opening.IsForBranch && route == routes.Cluster)
        {
            throw new RefusedException(
                SqlStates.ConnectionRejected,
                "this address serves only branches, and the connection names none; log in as ROLE.BRANCH, like the branch's Secret");
        }

        var request = new HbaRequest(
            address, client.Tls is not null, startup.Replication == ReplicationMode.Physical ? null : startup.Database);
        return new BackendConnector(route, startup, request, sessions, options);
    }

    private async Task<Route> FindRouteAsync(string? named, string? branch, CancellationToken cancellation)
    {
        try
        {
            string name = BranchOption.SelectRoute(named, branch);
            var route = await routes.FindAsync(name, options.WaitTimeout, cancellation) ?? throw new RefusedException(
                SqlStates.ConnectionRejected, $"branch {UserText.Quote(name)} does not exist; check the host, the user and the options");
            route.ThrowIfRefused();
            return route;
        }
        catch (RefusedException e) when (named is not null)
        {
            throw Refusals.WithoutRetry(e);
        }
    }

    private async Task<CancelKey> GreetAsync(
        Connection client, ClientPrompt prompt, Backend backend, StartupPacket startup, CancellationTokenSource login)
    {
        startup.Id = SessionId.In(backend.Greeting);
        startup.IsPooled = backend.Report is not null;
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
}
