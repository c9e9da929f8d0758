using System.Globalization;
using Microsoft.AspNetCore.Routing;
using Redoubt.Control.Status;

namespace Redoubt.Gateway.Hosting;

/// <summary>/healthz, /readyz and /status (docs/reference/configuration.md).</summary>
internal static class StatusEndpoints
{
    private const int MaxWaitSeconds = 300;

    public static void MapStatus(this IEndpointRouteBuilder routes, GatewayServer gateway, CancellationToken stopping)
    {
        routes.MapGet("/healthz", () => Results.Text("ok\n"));
        routes.MapGet("/readyz", () => gateway.State is var state && state == ProcessStates.Ready
            ? Results.Text("ready\n")
            : Results.Text($"{state}\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        routes.MapGet("/status", (string? wait, CancellationToken aborted) => GetStatusAsync(gateway, wait, aborted, stopping));
    }

    private static async Task<IResult> GetStatusAsync(
        GatewayServer gateway, string? wait, CancellationToken aborted, CancellationToken stopping)
    {
        if (!int.TryParse(wait ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out int seconds) || seconds > MaxWaitSeconds)
        {
            return Results.Text(
                $"wait must be a number of seconds from 0 to {MaxWaitSeconds}\n", statusCode: StatusCodes.Status400BadRequest);
        }

        if (seconds > 0)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(aborted, stopping);
            timeout.CancelAfter(TimeSpan.FromSeconds(seconds));
            await gateway.Routes.WhenWantedAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Results.Json(gateway.Report(), StatusJson.Gateway);
    }
}
