using System.Globalization;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Http;

/// <summary>The HTTP endpoint for the operator's orders (<see cref="AgentOrder"/>). It answers each with the resulting status.</summary>
public static class OrderEndpoints
{
    /// <summary>Most preparations end within this time, so the operator need not poll for them.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromMilliseconds(250);

    public static void MapOrders(this IEndpointRouteBuilder routes, ComputeOptions options, AgentStatus status, AgentMetrics metrics)
    {
        routes.MapPost("/orders/{action}", async (HttpRequest request) =>
        {
            if (request.RouteValues["action"] is not string action
                || action is not (AgentOrder.Prepare or AgentOrder.Promote or AgentOrder.Sleep or AgentOrder.Wake)
                || !long.TryParse(request.Query["turn"], NumberStyles.None, CultureInfo.InvariantCulture, out long turn))
            {
                return Results.Text(
                    "write /orders/promote?turn=N, or prepare, sleep or wake with turn=0\n", statusCode: StatusCodes.Status400BadRequest);
            }

            if (!IsSigned(new AgentOrder(action, turn), request.Headers[AgentOrder.SignatureHeader].ToString(), options, status))
            {
                return Results.Text(
                    "the order is not signed by a CA that this process trusts\n", statusCode: StatusCodes.Status403Forbidden);
            }

            if (action is AgentOrder.Sleep or AgentOrder.Wake && status.IsReplica)
            {
                return Results.Text("only a primary sleeps; send the order there\n", statusCode: StatusCodes.Status409Conflict);
            }

            if (action == AgentOrder.Sleep)
            {
                status.Sleep.RequestSleep();
            }
            else if (action == AgentOrder.Wake)
            {
                status.Sleep.RequestWake();
            }
            else if (status.Agent is { } replica && action == AgentOrder.Promote)
            {
                options.Turn.Take(turn);
                replica.Promote(options.Port);
            }
            else if (status.Agent is { } preparing)
            {
                await preparing.PrepareAsync().WaitAsync(AnswerWithin).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return Results.Json(StatusEndpoints.Document(options.Name, status, metrics), StatusJson.Compute);
        });
    }

    private static bool IsSigned(AgentOrder order, string header, ComputeOptions options, AgentStatus status)
    {
        byte[] signature = new byte[header.Length];
        return options.Tls is { } tls && status.OrderNonce is { } nonce && Convert.TryFromBase64String(header, signature, out int length)
            && tls.Current.IsSignedByAuthority(order.SignedBytes(nonce), signature[..length]);
    }
}
