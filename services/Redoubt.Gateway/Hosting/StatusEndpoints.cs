using System.Globalization;
using Microsoft.AspNetCore.Routing;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;

namespace Redoubt.Gateway.Hosting;

/// <summary>/healthz, /readyz, /status and /routes (docs/reference/configuration.md).</summary>
internal static class StatusEndpoints
{
    private const int MaxWaitSeconds = 300;

    public static void MapStatus(
        this IEndpointRouteBuilder routes, GatewayServer gateway, GatewayOptions options, CancellationToken stopping)
    {
        routes.MapGet("/healthz", () => Results.Text("ok\n"));
        routes.MapGet("/readyz", () => gateway.State is var state && state == ProcessStates.Ready
            ? Results.Text("ready\n")
            : Results.Text($"{state}\n", statusCode: StatusCodes.Status503ServiceUnavailable));
        routes.MapGet(
            "/status", (string? wait, string? seen, CancellationToken aborted) => GetStatusAsync(gateway, wait, seen, aborted, stopping));
        var lists = new RoutesEndpoint(gateway, options);
        routes.MapPut(RouteList.Path, (HttpRequest request) => lists.PutAsync(request.HttpContext));
    }

    private static async Task<IResult> GetStatusAsync(
        GatewayServer gateway, string? wait, string? seen, CancellationToken aborted, CancellationToken stopping)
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
            var news = seen is null ? gateway.Routes.WhenWantedAsync(timeout.Token) : gateway.Routes.WhenChangedAsync(seen, timeout.Token);
            await news.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Results.Json(await gateway.ReportWithPoolsAsync(aborted), StatusJson.Gateway);
    }
}
