using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>What a gateway adds to a cluster's status.</summary>
internal static class GatewayStatus
{
    /// <summary>Adds the process and its URI, and the pools and the routing of reads if the spec asks for them.</summary>
    public static ClusterStatus Add(
        ClusterStatus status, ManagedProcess process, ClusterStatus.Member gateway, GatewayReport? report, GatewaySettings? wanted)
    {
        string uri = LocalDatabase.Uri(process.Is.Environment[Variables.Listen].Split(':')[1]);
        GatewayReport[] reports = report is null ? [] : [report];
        string? remedy = HasReplica(status) ? null : "add one with up --replicas 1";
        return status with
        {
            Endpoints = status.Endpoints! with { Gateway = uri },
            Processes = [.. status.Processes, gateway with { Uri = uri, Sessions = report?.Sessions }],
            Pooling = wanted?.PoolSize is { } size ? GatewayTotals.Pooling(size, reports, GatewayReport.MaxListed) : null,
            Reads = wanted is null ? null : GatewayTotals.Reads(wanted.Reads, reports, remedy),
        };
    }

    /// <summary>Why the gateway serves no clients; null if it does. The gateway must be the last process in the status.</summary>
    public static string? Problem(ClusterStatus status, GatewayReport? report) => status.Processes switch
    {
        [.., { State: not ProcessStates.Ready, Message: { } why } gateway] => $"the gateway is {gateway.State}: {why}",
        [.., { State: not ProcessStates.Ready } gateway] => $"the gateway is {gateway.State}",
        [{ Role: ProcessRoles.Primary } primary, ..] when report?.Primary != primary.Name => $"the gateway has no link to {primary.Name}",
        _ => null,
    };

    public static bool HasReplica(ClusterStatus status) => status.Processes.Any(p => p is { Role: ProcessRoles.Replica, AsOf: null });

    /// <summary>Whether a gateway has its link to the primary, and has learned from it what the spec asks for.</summary>
    /// <remarks>A session that logs in before the gateway knows of the pool stays pinned.</remarks>
    public static bool IsInformed(GatewayReport report, GatewaySettings? wanted) => report.Primary is not null
        && (wanted?.PoolSize is null || report.Pools is not null)
        && (report.Reads?.Mode ?? nameof(GatewayReads.Primary)) == (wanted?.Reads ?? GatewayReads.Primary).ToString();
}
