using Prometheus;
using Redoubt.Compute.CustomMetrics;

namespace Redoubt.Compute.Http;

/// <summary>/metrics: the agent's own, and behind them the series of the custom queries.</summary>
internal static class MetricsEndpoint
{
    private const string Path = "/metrics";

    public static void MapAllMetrics(this WebApplication app, CollectorRegistry own, QueryResults results)
    {
        // The library's endpoint serves one registry. Two can be joined only in the classic text format, which has no end mark.
        app.Use(next => context =>
            context.Request.Path == Path && results.ToRegistry() is { } custom ? WriteAsync(context, [own, custom]) : next(context));
        app.MapMetrics(Path, own);
    }

    private static async Task WriteAsync(HttpContext context, CollectorRegistry[] registries)
    {
        context.Response.ContentType = PrometheusConstants.TextContentTypeWithVersionAndEncoding;
        foreach (var registry in registries)
        {
            await registry.CollectAndExportAsTextAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
        }
    }
}
