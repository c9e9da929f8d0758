using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Kubectl.Api;

/// <summary>Extension methods that read a cluster's status for the verbs.</summary>
internal static class ClusterState
{
    public static V1Condition? Condition(this DatabaseCluster cluster, string type) =>
        cluster.Status?.Conditions?.FirstOrDefault(c => c.Type == type);

    public static bool Is(this DatabaseCluster cluster, string type) => cluster.Condition(type)?.Status == "True";

    /// <summary>The Service that leads to the primary: the gateways' where there are any, because only they wake it.</summary>
    public static string WriteService(this DatabaseCluster cluster) =>
        $"{cluster.Name()}-{(cluster.Spec.GatewayInForce() is null || cluster.IsStandby() ? "rw" : "gateway")}";

    /// <summary>The StoragePool whose gateways serve the cluster, or null.</summary>
    public static (string Namespace, string Name)? GatewayPool(this DatabaseCluster cluster) =>
        cluster.Status?.Gateway?.StoragePool?.Split('/') is [var ns, var name] ? (ns, name) : null;

    /// <summary>What the operator is doing about the cluster, or else the cluster's status message.</summary>
    public static string Progress(this DatabaseCluster cluster) =>
        cluster.Is(ConditionTypes.Progressing) && !cluster.Is(ConditionTypes.Degraded)
            ? cluster.Condition(ConditionTypes.Progressing)!.Message
            : cluster.Status?.Message ?? "The operator has not reported on it yet";

    /// <summary>Prints the notice about logical replication subscriptions that are held back in a copy of a cluster, if any.</summary>
    public static void PrintHeld(this DatabaseCluster cluster)
    {
        if (cluster.Condition(ConditionTypes.SubscriptionsHeld) is { } held)
        {
            Console.WriteLine(held.Message);
        }
    }

    public static void RequireGateway(this DatabaseCluster cluster)
    {
        if (cluster.Spec.GatewayInForce() is null)
        {
            throw new CliException(
                $"{cluster.Name()} has no gateway",
                $"add one: kubectl patch dbc {cluster.Name()} --type merge -p 'spec: {{gateway: {{}}}}'");
        }
    }

    public static void RequireNotPaused(this DatabaseCluster cluster)
    {
        if (cluster.Spec.Paused)
        {
            throw new CliException($"{cluster.Name()} is paused, so the operator would do nothing", "set spec.paused to false first.");
        }
    }
}
