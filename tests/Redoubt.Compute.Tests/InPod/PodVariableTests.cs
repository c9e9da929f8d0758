using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Redoubt.Local.Children;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.InPod;

/// <summary>The real processes with the variables that the operator gives to new pods.</summary>
[Full]
public sealed class PodVariableTests
{
    [Fact]
    public async Task Traces_reach_a_collector_over_HTTP_under_their_names_and_the_cache_leaves_the_disk_free()
    {
        string endpoint = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        using var collector = new HttpListener { Prefixes = { endpoint + "/" } };
        collector.Start();
        var received = new ConcurrentQueue<(string? Path, string Body)>();
        _ = CollectAsync(collector, received);
        var settings = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = endpoint,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_RESOURCE_ATTRIBUTES"] = "redoubt.cluster=shop-of-the-test",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
            ["REDOUBT_DISK_KEEP_FREE_PERCENT"] = "100",
        };
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), storageSettings: settings);
        var agent = await volume.StartAgentAsync("compute", settings);
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT generate_series(1, 1000)");

        await Wait.UntilAsync("traces of both processes", () => Sent("redoubt-storage") && Sent("redoubt-compute"));
        Assert.All(received, request => Assert.Equal("/v1/traces", request.Path));
        Assert.All(received, request => Assert.Contains("shop-of-the-test", request.Body, StringComparison.Ordinal));
        Assert.Contains($"\nredoubt_cache_disk_size_bytes {512 << 20}\n", await agent.MetricsAsync(), StringComparison.Ordinal);

        bool Sent(string service) => received.Any(request => request.Body.Contains(service, StringComparison.Ordinal));
    }

    private static async Task CollectAsync(HttpListener collector, ConcurrentQueue<(string? Path, string Body)> received)
    {
        while (collector.IsListening)
        {
            var context = await collector.GetContextAsync();
            using var body = new StreamReader(context.Request.InputStream, Encoding.Latin1);
            received.Enqueue((context.Request.Url?.AbsolutePath, await body.ReadToEndAsync()));
            context.Response.Close();
        }
    }
}
