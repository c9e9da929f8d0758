using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>The constraints of each kind of pod: <c>spec.scheduling</c>, with the fields that compute or storage replace.</summary>
internal static class Placement
{
    /// <param name="role">The pod's role label.</param>
    public static SchedulingSpec? SchedulingOf(this DatabaseClusterSpec spec, string? role)
    {
        var common = spec.Scheduling;
        if (Own(spec, role).Scheduling is not { } own)
        {
            return common;
        }

        return new SchedulingSpec
        {
            NodeSelector = own.NodeSelector ?? common?.NodeSelector,
            PriorityClassName = own.PriorityClassName ?? common?.PriorityClassName,
            Tolerations = own.Tolerations ?? common?.Tolerations,
            NodeAffinity = own.NodeAffinity ?? common?.NodeAffinity,
            PodAffinity = own.PodAffinity ?? common?.PodAffinity,
            PodAntiAffinity = own.PodAntiAffinity ?? common?.PodAntiAffinity,
            TopologySpreadConstraints = own.TopologySpreadConstraints ?? common?.TopologySpreadConstraints,
        };
    }

    /// <summary>The field in which the user would change the constraints of such pods.</summary>
    public static string SchedulingField(this DatabaseClusterSpec spec, string? role) =>
        Own(spec, role) is (not null, var field) ? field : "spec.scheduling";

    private static (SchedulingSpec? Scheduling, string Field) Own(DatabaseClusterSpec spec, string? role) => role switch
    {
        Names.Gateway => (null, ""),
        Names.Storage or Names.Successor or Names.Reserve or Names.Restore => (spec.Storage.Scheduling, "spec.storage.scheduling"),
        _ => (spec.Compute.Scheduling, "spec.compute.scheduling"),
    };
}
