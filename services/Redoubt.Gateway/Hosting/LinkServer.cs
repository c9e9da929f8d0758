using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Hosting;

/// <summary>Serves the links of agents: passes their states to the routes, and their requests to the sessions.</summary>
[SuppressMessage("Design", "CA1001", Justification = "No member holds a handle or a timer.")]
internal sealed class LinkServer(GatewayOptions options, RouteTable routes, ISessions sessions, GatewayMetrics metrics, ILogger logger)
{
    private const int MaxLoginWaitMs = 1000;
    private readonly CancellationTokenSource _closing = new();
    private readonly LogLimit _logLimit = new();

    /// <summary>Whether an agent of the cluster itself has ever linked.</summary>
    public bool HasLinked { get; private set; }

    /// <summary>Ends all links, including those that arrive later.</summary>
    public Task EndAsync() => _closing.CancelAsync();

    public async Task ServeAsync(Socket socket, Stream stream, GatewayLink link, AgentLink agent, LinkMessage? greeting)
    {
        var closing = _closing.Token;
        if (greeting is ReplicaState { Name: not null, Port: > 0 and <= IPEndPoint.MaxPort } replica)
        {
            var identity = new ComputeState(replica.Name, Epoch: 0, State: "", replica.Port)
            {
                Volume = replica.Volume,
                GatewayVolume = replica.GatewayVolume,
            };
            if (Admit(identity, stream, agent) is { } cluster)
            {
                await new ReplicaLinkServer(cluster, sessions, logger).ServeAsync(link, agent, replica, closing);
            }
        }

        if (greeting is not ComputeState first || Admit(first, stream, agent) is not { } route)
        {
            return;
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(closing, route.Closing);
        var links = route.IsBranch ? metrics.BranchLinks : metrics.Links;
        string reason = "the agent has closed it";
        route.Reelected = sessions.PrimaryChanged;
        links.Inc();
        try
        {
            if (route.IsBranch)
            {
                // A branch on a lost node gets a new pod only after this link has ended, so notice a dead peer quickly.
                TcpLiveness.Apply(socket, idleSeconds: 2, intervalSeconds: 1, probes: 3);
            }

            await ReceiveAsync(link, agent, route, first, ending.Token);
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException)
        {
            reason = closing.IsCancellationRequested ? "the gateway stops" : route.ClosedBecause ?? e.Message;
        }
        finally
        {
            links.Dec();
            route.Remove(agent);
            sessions.PrimaryChanged(route);
        }

        logger.LinkEnded(first.Name, reason);
    }

    /// <summary>Returns the route that the agent names; null if the agent may not serve it.</summary>
    private Route? Admit(ComputeState first, Stream stream, AgentLink agent)
    {
        // An empty name is the cluster itself. With TLS the certificate names the agent's volume, and without it the agent does.
        string name = first.Route ?? "";
        var peer = CertifiedIdentity.OfPeer(stream);
        agent.Volume = options.Tls is not null ? peer?.Volume : first.Volume ?? options.Volume;

        // A major upgrade gives the cluster another volume, whose agents serve the same route.
        string? certified = peer is { Branch: null } ? peer.GatewayVolume : null;
        string? upgraded = options.Tls is null ? first.GatewayVolume : certified;
        string? volume = name.Length == 0 ? upgraded ?? agent.Volume : agent.Volume;
        var route = routes.Find(name);
        string? problem = route switch
        {
            null => "which is not listed",
            _ when !route.IsOf(volume) => $"but belongs to volume {UserText.Quote(volume ?? "")}",
            _ => route.TryAdmitLink() ? null : "which has too many links",
        };

        // The agents of branches retry until a new gateway has its list.
        if (problem is not null && (route is not null || routes.IsListed) && _logLimit.Allows())
        {
            string offered = name.Length == 0 ? "the cluster" : $"branch {UserText.Quote(name)}";
            logger.LinkRefused(agent.Address, $"it offers {offered}, {problem}");
        }

        return problem is null ? route : null;
    }

    private async Task ReceiveAsync(GatewayLink link, AgentLink agent, Route route, ComputeState first, CancellationToken closing)
    {
        var drains = new CancellationTokenSource();
        try
        {
            for (LinkMessage? message = first; message is not null; message = await link.ReceiveAsync(closing))
            {
                switch (message)
                {
                    case ComputeState state:
                        if (state.State == ProcessStates.Ready)
                        {
                            await drains.CancelAsync();
                            drains = new CancellationTokenSource();
                        }

                        Apply(agent, route, state);
                        break;
                    case Logins:
                        route.Apply(agent, message);
                        break;
                    case LoginAnswer answer:
                        agent.Receive(answer);
                        break;
                    case FloorAnswer floor:
                        agent.Receive(floor);
                        break;
                    case ActivityQuery query:
                        _ = AnswerAsync(agent, GetActivityAsync(agent, route, query));
                        break;
                    case SignalRequest signal:
                        _ = AnswerAsync(agent, SignalAsync(agent, route, signal));
                        break;
                    case DrainRequest request:
                        route.Apply(agent, request);
                        _ = AnswerAsync(agent, DrainAsync(agent, route, request, drains.Token));
                        break;
                }
            }
        }
        finally
        {
            await drains.CancelAsync();
        }
    }

    private void Apply(AgentLink agent, Route route, ComputeState state)
    {
        if (state is not { Name: not null, State: not null, Epoch: >= 0, Port: >= 0 and <= IPEndPoint.MaxPort })
        {
            throw new IOException("the agent sent an invalid state");
        }

        if ((state.State, state.Epoch) != (agent.State?.State, agent.State?.Epoch))
        {
            logger.AgentChanged(state.Name, agent.Address, state.State, state.Epoch);
        }

        route.Apply(agent, state);
        HasLinked |= !route.IsBranch;
        sessions.PrimaryChanged(route);
    }

    private async Task AnswerAsync(AgentLink agent, Task<LinkMessage> answer)
    {
        try
        {
            agent.Post(await answer);
        }
        catch (OperationCanceledException)
        {
            // The agent has given the request up.
        }
        catch (Exception e)
        {
            logger.Unexpected(e);
        }
    }

    private async Task<LinkMessage> GetActivityAsync(AgentLink agent, Route route, ActivityQuery query)
    {
        if (route.Primary?.Link != agent)
        {
            return new ActivityAnswer(query.Id, [], Busy: 0, IdleMs: 0) { Sessions = [] };
        }

        int arriving = route.LoggingIn + route.Waiting;
        var activity = await sessions.GetActivityAsync(route, query);
        return activity with { Busy = activity.Busy + arriving };
    }

    private async Task<LinkMessage> SignalAsync(AgentLink agent, Route route, SignalRequest request) =>
        route.Primary?.Link == agent ? await sessions.SignalAsync(route, request) : new SignalAnswer(request.Id, Role: null);

    private async Task<LinkMessage> DrainAsync(AgentLink agent, Route route, DrainRequest request, CancellationToken cancellation)
    {
        if (route.Primary?.Link != agent)
        {
            return new DrainAnswer(request.Id, Remaining: 0);
        }

        // A login that has its backend becomes a session first, and is drained with the others.
        var waited = Stopwatch.StartNew();
        while (route.LoggingIn > 0 && waited.ElapsedMilliseconds < Math.Min(MaxLoginWaitMs, request.DeadlineMs / 2))
        {
            await Task.Delay(1, cancellation);
        }

        int late = route.LoggingIn;
        var rest = request with { DeadlineMs = Math.Max(0, request.DeadlineMs - (int)waited.ElapsedMilliseconds) };
        int remaining = await sessions.DrainAsync(route, rest, cancellation);
        return new DrainAnswer(request.Id, Math.Max(remaining, route.Waiting) + late);
    }
}
