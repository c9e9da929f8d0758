using System.Collections;
using System.Reflection;
using Prometheus;
using Redoubt.Compute.Life;
using Redoubt.Gateway;
using Redoubt.Operator.Runtime;
using Redoubt.Storage;
using Redoubt.Streaming.Status;
using YamlDotNet.RepresentationModel;
using static Redoubt.Docs.Tests.Reference.MarkdownWriter;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>The metrics that the programs register, and the alerts of the chart.</summary>
internal static class MetricReference
{
    public static void Write(MarkdownWriter page)
    {
        var agent = new AgentMetrics(new AgentStatus(), dataDir: "");

        // Only a scrape reads the certificate.
        agent.Certificate(identity: null!);
        var compute = Collectors(agent.Registry).ToLookup(metric => metric.Name.StartsWith("pg_", StringComparison.Ordinal));
        var operatorRegistry = Metrics.NewCustomRegistry();
        _ = new OperatorMetrics(operatorRegistry);

        Section("Compute", compute[false]);
        Section("PostgreSQL", compute[true]);
        Section("Storage", Collectors(new NodeMetrics().Registry).Concat(Collectors(new StorageMetrics().Registry)));
        Section("Gateway", Collectors(new GatewayMetrics().Registry));
        Section("Change stream", Collectors(new StreamMetrics().Registry));
        Section("Operator", Collectors(operatorRegistry));
        Alerts(page);

        void Section(string title, IEnumerable<Collector> metrics)
        {
            page.Heading(2, title);
            page.Table(
                ["metric", "type", "labels", "description"],
                metrics.OrderBy(m => m.Name, StringComparer.Ordinal).Select(m => new[]
                {
                    Code(m.Name), m.GetType().Name.ToLowerInvariant(), CodeList(m.LabelNames), page.Describe(m.Name, m.Help),
                }));
        }
    }

    private static void Alerts(MarkdownWriter page)
    {
        page.Heading(2, "Alerts");
        var groups = (YamlSequenceNode)Repository.ReadYaml("charts/redoubt/monitoring/rules.yaml")["groups"];
        foreach (var rule in groups.SelectMany(group => (YamlSequenceNode)group["rules"]).Cast<YamlMappingNode>())
        {
            string name = rule["alert"].ToString();
            string delay = rule.Children.TryGetValue("for", out var duration) ? $"after {duration}" : "at once";
            page.Heading(3, name);
            page.Paragraph(page.Describe(name, rule["annotations"]["summary"].ToString()));
            page.CodeBlock([rule["expr"].ToString().TrimEnd()]);
            page.Paragraph($"Severity {rule["labels"]["severity"]}. Fires {delay}. [Runbook](../runbooks/{name}.md).");
        }
    }

    /// <summary>A scrape omits the labels of a metric that has no series yet, and the registry has no public list of its metrics.</summary>
    private static IEnumerable<Collector> Collectors(CollectorRegistry registry) =>
        Values(registry, "_families").SelectMany(family => Values(family, "_collectors")).Cast<Collector>();

    private static IEnumerable<object> Values(object owner, string field) =>
        owner.GetType().GetField(field, BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(owner) is IDictionary dictionary
            ? dictionary.Values.Cast<object>()
            : throw new InvalidOperationException($"This version of prometheus-net has no {owner.GetType().Name}.{field}.");
}
