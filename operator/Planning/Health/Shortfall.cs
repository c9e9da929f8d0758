using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Health;

/// <summary>
/// Why an object is not as its spec asks, in the two conditions that Flux and the Argo CD script read (docs/decisions/0161). An object
/// has at most one of them, and neither once it has reached its spec.
/// </summary>
/// <param name="Type"><see cref="ConditionTypes.Reconciling"/> or <see cref="ConditionTypes.Stalled"/>.</param>
/// <param name="Reason">One word in camel case.</param>
/// <param name="Message">What is awaited, or what to do.</param>
internal sealed record Shortfall(string Type, string Reason, string Message)
{
    /// <summary>The reasons that are mere warnings: the object still does all that its spec asks for.</summary>
    private static readonly HashSet<string> Warnings =
    [
        "Placement", "CopySlow", "NodeNotReady", "ArchiveNotRestorable", "ComputeEnded", "StorageDegraded", "BackupFailing",
        "VolumeLimitReached", "VolumeResizesUsedUp",
    ];

    /// <summary>Problems that may pass by themselves: an outage, a node yet to be added, an object yet to be applied.</summary>
    private static readonly HashSet<string> Transient =
    [
        "ServerError", "Unschedulable", "ComputeSilent", "NodeStarved", "NodeLost", "GatewayUnreachable", "SegmentFailed", "VolumeLost",
        "VolumeDeletionHeld", "UpdateFailed", "NoCluster", "NoDatabase", "NoSecret", "NoClaim", "Paused", "PodSilent",
        "PoolCopyFailing",
    ];

    public static Shortfall Reconciling(string reason, string message) => new(ConditionTypes.Reconciling, reason, message);

    public static Shortfall Stalled(string reason, string message) => new(ConditionTypes.Stalled, reason, message);

    /// <summary>Classifies a problem; null for a mere warning. A reason in neither list needs a person.</summary>
    public static Shortfall? Of(string reason, string message) => Warnings.Contains(reason)
        ? null
        : new(Transient.Contains(reason) ? ConditionTypes.Reconciling : ConditionTypes.Stalled, reason, message);

    /// <summary>Returns the first shortfall that is stalled, or else the first of any kind, or null.</summary>
    public static Shortfall? Worst(IEnumerable<Shortfall?> all) =>
        all.OfType<Shortfall>().OrderBy(s => s.Type != ConditionTypes.Stalled).FirstOrDefault();
}
