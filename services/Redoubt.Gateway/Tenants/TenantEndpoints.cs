using Microsoft.AspNetCore.Routing;
using Redoubt.Gateway.Hosting;

namespace Redoubt.Gateway.Tenants;

/// <summary>Serves a dedicated gateway's HTTP endpoints for each cluster, below <c>/tenants/NAMESPACE/NAME</c>.</summary>
internal static class TenantEndpoints
{
    /// <summary>The operator keeps two long polls open for each cluster.</summary>
    public const int MaxConnections = 16_384;

    private const int MaxUploads = 32;

    public static void MapTenants(this IEndpointRouteBuilder routes, TenantTable tenants, CancellationToken stopping)
    {
        var group = routes.MapGroup("/tenants/{namespace}/{name}");
        group.MapCluster(Find, MaxUploads, stopping);
        group.MapGet("/healthz", (HttpRequest request) => Find(request) is null ? Results.NotFound() : Results.Text("ok\n"));
        group.MapGet("/metrics", (HttpRequest request, CancellationToken aborted) => Find(request)?.Metrics.Registry is { } registry
            ? Results.Stream(body => registry.CollectAndExportAsTextAsync(body, aborted), "text/plain; version=0.0.4; charset=utf-8")
            : Results.NotFound());

        ClusterGateway? Find(HttpRequest request) => tenants.Find($"{request.RouteValues["namespace"]}/{request.RouteValues["name"]}");
    }
}
