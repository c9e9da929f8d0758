using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Pools;

/// <summary>What <c>storage-pool status</c> shows.</summary>
/// <param name="Phase"><c>Stopped</c>, <c>Ready</c>, or <c>Degraded</c> while a node is down or short of space.</param>
/// <param name="SupervisorPid">Null while it is stopped.</param>
/// <param name="Tenants">The copies on the nodes that answer.</param>
internal sealed record PoolStatus(
    string Name, string Phase, int? SupervisorPid, IReadOnlyList<ClusterStatus.Member> Processes, IReadOnlyList<PoolStatus.Tenant> Tenants)
{
    private const string Draining = "draining";

    public static async Task<PoolStatus> ReadAsync(PoolPaths paths, CancellationToken cancellation)
    {
        using var client = new PoolClient(paths);
        int? pid = PoolSupervisor.PidOf(paths);
        var answers = await client.AskAsync(cancellation);
        string phase = pid is null ? ClusterPhases.Stopped
            : answers.All(each => each.Status is { DiskMessage: "" }) ? ClusterPhases.Ready : ClusterPhases.Degraded;
        var tenants = answers.SelectMany(each => each.Status?.Tenants.Select(tenant => Describe(each.Node, tenant)) ?? []);
        return new PoolStatus(
            client.Spec.Name, phase, pid, [.. answers.Select(each => Describe(paths, each.Node, each.Status, runs: pid is not null))],
            [.. tenants.OrderBy(tenant => $"{tenant.Cluster} {tenant.Volume} {tenant.Copy}", StringComparer.Ordinal)]);
    }

    private static ClusterStatus.Member Describe(PoolPaths paths, PoolNodeSpec node, NodeStatus? status, bool runs)
    {
        string? failure = runs && status is null ? PoolSupervisor.FailureOf(paths, node.Name) : null;
        return new ClusterStatus.Member
        {
            Name = node.Name,
            Role = ProcessRoles.Storage,
            Zone = node.Zone,
            Pid = (int?)status?.Pid,
            State = status switch
            {
                _ when !runs => ProcessStates.Stopped,
                null => failure is null ? ProcessStates.Starting : ProcessStates.Failed,
                _ => node.IsDraining ? Draining : ProcessStates.Ready,
            },
            Message = status is { DiskMessage: [_, ..] message } ? message : failure,
            DataDir = paths.DataOf(node.Name),
            Metrics = $"http://{node.Http}/metrics",
            Endpoint = node.Endpoint,
        };
    }

    private static Tenant Describe(PoolNodeSpec node, TenantStatus tenant) => new(
        tenant.Cluster, tenant.Owner, tenant.Id.Volume, (int)tenant.Index, node.Name, $"{tenant.Phase}".ToLowerInvariant(),
        tenant.Message is [_, ..] message ? message : null, (long)tenant.UsedBytes, tenant.QuotaBytes > 0 ? (long)tenant.QuotaBytes : null,
        tenant.IsParked);

    /// <summary>One copy of one volume. Its state is <c>stopped</c>, <c>starting</c>, <c>open</c> or <c>broken</c>.</summary>
    internal sealed record Tenant(
        string Cluster, string Dir, string Volume, int Copy, string Node, string State, string? Message, long UsedBytes, long? QuotaBytes,
        bool Parked);
}
