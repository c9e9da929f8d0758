using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Local.Children;

namespace Redoubt.EndToEnd.Dashboards;

/// <summary>A Prometheus with the chart's alerts. It scrapes the operator and some namespaces with the labels of the monitors.</summary>
internal sealed class PrometheusServer : IAsyncDisposable
{
    private const int ScrapeSeconds = 5;

    private readonly Target _target;
    private readonly string _folder;
    private readonly string[] _namespaces;
    private readonly Process _process;
    private readonly HttpClient _http = new();
    private long _discovered;

    public PrometheusServer(Target target, string folder, string[] namespaces)
    {
        (_target, _folder, _namespaces) = (target, folder, namespaces);
        string config = Path.Combine(folder, "prometheus.yaml"), address = $"127.0.0.1:{FreePorts.Take(1)[0]}";

        // The operator is scraped twice, as with both of the chart's monitors. The clusters of other tests are left out.
        string operators = $$"""
            honor_labels: true, file_sd_configs: [{files: [operators.json]}],
                metric_relabel_configs: [
                  {action: keep, source_labels: [namespace], regex: '{{Target.OperatorNamespace}}|{{string.Join('|', namespaces)}}'}]
            """;
        File.WriteAllText(config, $$"""
            global: {scrape_interval: {{ScrapeSeconds}}s, evaluation_interval: {{ScrapeSeconds}}s}
            rule_files: ['{{Path.Combine(Repository.Root, "charts", "redoubt", "monitoring", "rules.yaml")}}']
            scrape_configs:
              - {job_name: pods, file_sd_configs: [{files: [pods.json]}]}
              - {job_name: service-monitor, {{operators}} }
              - {job_name: pod-monitor, {{operators}} }
            """);
        Url = $"http://{address}";
        _process = Process.Start(
            "prometheus",
            [$"--config.file={config}", $"--storage.tsdb.path={folder}/data", $"--web.listen-address={address}", "--log.level=error"]);
    }

    public string Url { get; }

    /// <summary>Waits until each query has had a result throughout some seconds of this call, and returns their end as Unix time.</summary>
    public async Task<long> ObserveAsync(Database database, string what, int seconds, string[] facts)
    {
        long earliest = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds, time = 0;
        string? missing = null;
        await ClusterWait.UntilAsync(
            $"Prometheus to see: {what}", HoldAsync, async () => $"It lacks {missing}\n{await database.StoryAsync()}");
        return time;

        async Task<bool> HoldAsync()
        {
            await DiscoverAsync();

            // A sample has the time at which its scrape began, so the last seconds can still change.
            long settled = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - ScrapeSeconds - 1;
            if (settled == time || settled < earliest)
            {
                return false;
            }

            time = settled;
            foreach (string fact in facts)
            {
                missing = fact;
                string query = Uri.EscapeDataString($"max_over_time(absent({fact})[{seconds}s:1s])");
                var answer = JsonNode.Parse(await _http.GetStringAsync($"{Url}/api/v1/query?time={time}&query={query}"))!;
                if (answer["data"]!["result"]!.AsArray().Count > 0)
                {
                    return false;
                }
            }

            return true;
        }
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private static string? ClusterOf(V1Pod pod) => pod.GetLabel("redoubt.dev/cluster") ?? pod.GetLabel("redoubt.dev/stream-of");

    private async Task DiscoverAsync()
    {
        if (Stopwatch.GetElapsedTime(_discovered).TotalSeconds < 2)
        {
            return;
        }

        List<V1Pod> pods = [];
        foreach (string ns in _namespaces)
        {
            pods.AddRange((await _target.Client.ListNamespacedPodAsync(ns)).Items.Where(pod => ClusterOf(pod) is not null));
        }

        WriteTargets("pods.json", pods);
        WriteTargets("operators.json", (await _target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items);
        _discovered = Stopwatch.GetTimestamp();
    }

    private void WriteTargets(string name, IEnumerable<V1Pod> pods)
    {
        var targets =
            from pod in pods
            where pod.Status is { PodIP: not null, Phase: not ("Failed" or "Succeeded") }
            from port in pod.Spec.Containers.SelectMany(container => container.Ports ?? [])
            where port.Name == "http"
            select new
            {
                targets = new[] { $"{pod.Status.PodIP}:{port.ContainerPort}" },
                labels = new Dictionary<string, string>
                {
                    ["namespace"] = pod.Namespace(),
                    ["pod"] = pod.Name(),
                    ["cluster"] = "kubernetes", // as Thanos overwrites it
                    ["redoubt_cluster"] = ClusterOf(pod) ?? "",
                    ["stream"] = pod.GetLabel("redoubt.dev/stream") ?? "",
                },
            };
        string file = Path.Combine(_folder, name);
        File.WriteAllText($"{file}.new", JsonSerializer.Serialize(targets));
        File.Move($"{file}.new", file, overwrite: true);
    }
}
