using System.Text.Json.Nodes;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Monitoring, rolling updates, and the settings of CloudNativePG's own machinery.</summary>
internal static class OperationsMapping
{
    /// <summary>The ConfigMap or Secret that CloudNativePG adds to every Cluster.</summary>
    private const string DefaultQueries = "cnpg-default-monitoring";

    private static readonly string[] Timers =
    [
        "failoverDelay", "immediateShutdownTimeout", "livenessProbeTimeout", "postgresql.promotionTimeout", "primaryLease", "probes",
        "smartShutdownTimeout", "startDelay", "stopDelay", "switchoverDelay",
    ];

    private static readonly Reason OwnMetrics = Reason.Needless("Redoubt has its own metrics, dashboards and alerts.");

    public static void Apply(ClusterDraft draft)
    {
        var old = draft.Old;
        MapMonitoring(draft, old["monitoring"]);
        if (old["primaryUpdateStrategy"].TakeLiteral() == "supervised")
        {
            draft.Spec.Put("maintenance.approval", "Required");
        }

        if (old["enablePDB"].TakeFlag() == false)
        {
            old["enablePDB"].Omit(Reason.Unsupported("The operator always keeps disruption budgets, and moves pods for a drain."));
        }

        if (old["postgresql.enableAlterSystem"].TakeFlag() == true)
        {
            old["postgresql.enableAlterSystem"].Omit(Reason.Unsupported(
                "ALTER SYSTEM is off, and the import does not copy what it has set. Write that in spec.postgres.parameters."));
        }

        var own = Reason.Needless("The operator has its own probes, timers and order for failovers, updates and drains.");
        Array.ForEach([.. Timers, "primaryUpdateMethod", "resourcesUpdateStrategy", "nodeMaintenanceWindow"], path => old[path].Omit(own));
        old["logLevel"].Omit(Reason.Needless("This is the log level of CloudNativePG's instance manager."));
    }

    private static void MapMonitoring(ClusterDraft draft, Field monitoring)
    {
        if (monitoring["enablePodMonitor"].TakeFlag() == true)
        {
            draft.Spec.Put("monitoring.podMonitor", true);
        }

        foreach (string list in (string[])["customQueriesConfigMap", "customQueriesSecret"])
        {
            foreach (var file in monitoring[list].Items)
            {
                if (file.TakeName() is not DefaultQueries and var name)
                {
                    draft.Spec.Append($"monitoring.{list}", new JsonObject { ["name"] = name, ["key"] = file["key"].Take() });
                }
                else
                {
                    file.Omit(OwnMetrics);
                }
            }
        }

        if (monitoring["tls.enabled"].TakeFlag() == true)
        {
            monitoring["tls"].Omit(Reason.Unsupported("Metrics are served by plain HTTP. Change the scheme of your scrapes."));
        }

        var relabelings = Reason.Unsupported("The operator's PodMonitor has no relabelings. Write a PodMonitor of your own.");
        monitoring["podMonitorRelabelings"].Omit(relabelings);
        monitoring["podMonitorMetricRelabelings"].Omit(relabelings);
        monitoring["disableDefaultQueries"].Omit(OwnMetrics);
        monitoring["metricsQueriesTTL"].Omit(Reason.Unsupported(
            "The cluster has no interval for queries. Write cache_seconds in each query."));
    }
}
