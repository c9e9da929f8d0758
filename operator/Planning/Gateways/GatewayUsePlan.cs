using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>Reports pooling and reads on replicas. The gateways get both settings from the primary, so no pod changes.</summary>
internal static class GatewayUsePlan
{
    /// <summary>Reason of the event that says that no read can go to a replica.</summary>
    public const string NoReplica = "ReadsWithoutReplica";

    private const int MaxListed = 20;

    /// <summary>Whether the status needs the gateways' reports.</summary>
    public static bool IsAskedFor(DatabaseClusterSpec spec) =>
        spec.Gateway is { } gateway && (gateway.Pool is not null || gateway.ReadsInForce() != GatewayReads.Primary);

    public static GatewayStatus AddTo(GatewayStatus status, PlanDraft draft, GatewaySpec spec)
    {
        List<GatewayReport> reports =
            [.. GatewayPlan.Ready(draft).Where(draft.Answers).Select(pod => draft.ReportOf(pod)!.Gateway).OfType<GatewayReport>()];
        string? remedy = draft.Spec.Replicas > 0 ? null : "set spec.replicas to 1 or more";
        var reads = GatewayTotals.Reads(spec.ReadsInForce(), reports, remedy);
        if (reads is not null && remedy is not null && reads.Message != draft.OldStatus.Gateway?.Reads?.Message)
        {
            draft.Event(NoReplica, reads.Message!, warning: true);
        }

        return status with
        {
            Pooling = spec.Pool is null ? null : GatewayTotals.Pooling(spec.Pool.Size, reports, MaxListed),
            Reads = reads,
        };
    }
}
