using System.Globalization;
using Microsoft.AspNetCore.Routing;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;

namespace Redoubt.Gateway.Hosting;

/// <summary>Serves /healthz, /readyz, /status and /routes (docs/reference/configuration.md).</summary>
internal static class StatusEndpoints
{
    private const int MaxWaitSeconds = 300;

    public static void MapProbes(this IEndpointRouteBuilder routes, GatewayServer gateway)
    {
        routes.MapGet("/healthz", () => Results.Text("ok\n"));
        routes.MapGet("/readyz", () => gateway.State switch
        {
            ProcessStates.Ready => Results.Text("ready\n"),
            var state => Results.Text($"{state}\n", statusCode: StatusCodes.Status503ServiceUnavailable),
        });
    }

    /// <summary>Maps the endpoints of one cluster. <paramref name="find"/> selects the cluster of a request.</summary>
    public static void MapCluster(
        this IEndpointRouteBuilder routes, Func<HttpRequest, ClusterGateway?> find, int maxUploads, CancellationToken stopping)
    {
        var lists = new RoutesEndpoint(maxUploads);
        routes.MapGet("/status", (HttpRequest request, string? wait, string? seen, CancellationToken aborted) =>
            With(request, cluster => GetStatusAsync(cluster, wait, seen, aborted, stopping)));
        routes.MapPut(RouteList.Path, (HttpRequest request) => With(request, cluster => lists.PutAsync(cluster, request.HttpContext)));

        Task<IResult> With(HttpRequest request, Func<ClusterGateway, Task<IResult>> answer) =>
            find(request) is { } cluster ? answer(cluster) : Task.FromResult(Results.NotFound());
    }

    private static async Task<IResult> GetStatusAsync(
        ClusterGateway gateway, string? wait, string? seen, CancellationToken aborted, CancellationToken stopping)
    {
        if (!int.TryParse(wait ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out int seconds) || seconds > MaxWaitSeconds)
        {
            return Results.Text(
                $"wait must be a number of seconds from 0 to {MaxWaitSeconds}\n", statusCode: StatusCodes.Status400BadRequest);
        }

        if (seconds > 0)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(aborted, stopping, gateway.Routes.Cluster.Closing);
            timeout.CancelAfter(TimeSpan.FromSeconds(seconds));
            var news = seen is null ? gateway.Routes.WhenWantedAsync(timeout.Token) : gateway.Routes.WhenChangedAsync(seen, timeout.Token);
            await news.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Results.Json(await gateway.ReportWithPoolsAsync(aborted), StatusJson.Gateway);
    }
}
