using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>What a gateway adds to a cluster's status.</summary>
internal static class GatewayStatus
{
    /// <summary>The URI for clients of a gateway process.</summary>
    public static string UriOf(ManagedProcess gateway) => LocalDatabase.Uri(gateway.Is.Environment[Variables.Listen].Split(':')[1]);

    /// <summary>Adds the process and its URI. Without it a cluster that is awake is degraded, and one that sleeps is unavailable.</summary>
    /// <param name="status">Without the gateway.</param>
    public static ClusterStatus Add(ClusterStatus status, ClusterStatus.Member gateway, GatewayReport? report)
    {
        var primary = status.Processes[0];
        string? problem = gateway.State != ProcessStates.Ready
            ? $"the gateway is {gateway.State}{(gateway.Message is { } why ? $": {why}" : "")}"
            : primary.Role == ProcessRoles.Primary && report?.Primary != primary.Name ? $"the gateway has no link to {primary.Name}" : null;
        status = status with
        {
            Endpoints = status.Endpoints! with { Gateway = gateway.Uri },
            Processes = [.. status.Processes, gateway with { Sessions = report?.Sessions }],
        };
        if (problem is null || status.Phase is not (ClusterPhases.Ready or ClusterPhases.Sleeping or ClusterPhases.Degraded))
        {
            return status;
        }

        problem = status.Phase == ClusterPhases.Degraded ? $"{status.Message}; {problem}" : problem;
        return primary.State == ProcessStates.Sleeping
            ? status with { Phase = ClusterPhases.Unavailable, Message = $"the database sleeps, and {problem}" }
            : status with { Phase = ClusterPhases.Degraded, Message = problem };
    }

    /// <summary>Adds the pools, and where reads go, if the spec asks for them.</summary>
    public static ClusterStatus AddPoolingAndReads(ClusterStatus status, LocalGatewaySpec wanted, GatewayReport? report)
    {
        GatewayReport[] reports = report is null ? [] : [report];
        return status with
        {
            Pooling = wanted.PoolSize is { } size
                ? GatewayTotals.Pooling(size, reports, GatewayReport.MaxListed) : null,
            Reads = GatewayTotals.Reads(wanted.Reads, reports, HasReplica(status) ? null : "add one with up --replicas 1"),
        };
    }

    /// <summary>Whether a replica follows the primary.</summary>
    public static bool HasReplica(ClusterStatus status) => status.Processes.Any(p => p is { Role: ProcessRoles.Replica, AsOf: null });

    /// <summary>Whether a gateway has its link to the primary, and has learned from it what the spec asks for.</summary>
    /// <remarks>A session that logs in before the gateway knows of the pool stays pinned.</remarks>
    public static bool IsInformed(GatewayReport report, LocalGatewaySpec? wanted) => report.Primary is not null
        && (wanted?.PoolSize is null || report.Pools is not null)
        && (report.Reads?.Mode ?? nameof(GatewayReads.Primary)) == (wanted?.Reads ?? GatewayReads.Primary).ToString();
}
