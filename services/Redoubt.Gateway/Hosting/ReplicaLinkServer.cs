using System.Net;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>Serves the link of a replica's agent once it is admitted.</summary>
internal sealed class ReplicaLinkServer(Route route, ISessions sessions, ILogger logger)
{
    private const int MaxSilenceMs = 3 * ReplicaState.PeriodMs;

    public async Task ServeAsync(GatewayLink link, AgentLink agent, ReplicaState first, CancellationToken closing)
    {
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(closing);
        var replica = new Replica(agent, first, gone.Token);
        string reason = "the agent has closed it";
        route.Replicas.Add(replica);
        try
        {
            for (LinkMessage? message = first; message is not null; message = await link.ReceiveAsync(gone.Token))
            {
                gone.CancelAfter(MaxSilenceMs);
                if (message is ReplicaState { Port: > 0 and <= IPEndPoint.MaxPort } state && state.IsServing != replica.IsServing)
                {
                    replica.IsServing = state.IsServing;
                    logger.ReplicaChanged(replica.Name, agent.Address, state.IsServing ? "takes reads" : "takes no new reads");
                    sessions.ReplicasChanged(route);
                }
            }
        }
        catch (Exception e) when (Connections.IsBroken(e) || e is OperationCanceledException)
        {
            string cause = gone.IsCancellationRequested ? "it is silent" : e.Message;
            reason = closing.IsCancellationRequested ? "the gateway stops" : cause;
        }
        finally
        {
            replica.IsServing = false;
            route.Replicas.Remove(replica);
            await gone.CancelAsync();
            sessions.ReplicasChanged(route);
        }

        logger.LinkEnded(replica.Name, reason);
    }
}
