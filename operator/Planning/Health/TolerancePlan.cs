using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Health;

/// <summary>Computes <c>status.survives</c> and the condition <see cref="ConditionTypes.FaultTolerant"/>.</summary>
internal static class TolerancePlan
{
    private const int ZonesNeeded = 3;

    /// <summary>A spec that names fewer than three zones accepts that the loss of one stops commits.</summary>
    public static bool PromisesZone(DatabaseClusterSpec spec) => spec.Storage.Zones is not { Count: > 0 and < ZonesNeeded };

    public static (string? Survives, V1Condition[] Condition) Report(PlanDraft draft)
    {
        if (!draft.WasOpened || draft.Cluster.DeletionTimestamp() is not null)
        {
            return (null, []);
        }

        if (draft.Shape.Copies == 1)
        {
            return (Losses.Nothing, []);
        }

        // An operator that has just started has not asked every pod yet, so it repeats the last status.
        var old = draft.OldStatus;
        if (draft.Copies.Any(copy => draft.Remembered(copy, 0) is not null))
        {
            return (old.Survives, [.. (old.Conditions ?? []).Where(condition => condition.Type == ConditionTypes.FaultTolerant)]);
        }

        var present = draft.Inventory.Tolerance(
            [.. draft.Copies.Select(copy => copy.Pod?.Spec?.NodeName)], isCutOff: index => draft.Copies[index].Lagging.Count > 0);
        var (survives, limit) = FaultTolerance.Least([present, .. draft.KeptVolumes.Select(kept => OfKept(draft, kept))]);
        bool isAsPromised = survives == Losses.Zone || (survives == Losses.Node && !PromisesZone(draft.Spec));
        string message = $"The cluster survives {Losses.Describe(survives)}{(limit is null ? "" : $"; {limit}")}";
        var conditions = new ConditionBuilder(old.Conditions, draft.Cluster.Generation(), draft.Snapshot.Now);
        return (survives, [conditions.Build(ConditionTypes.FaultTolerant, isAsPromised, $"Survives{survives}", message)]);
    }

    /// <summary>A kept volume's pods are usually stopped, so its claims count, unless a check has found it incomplete.</summary>
    private static FaultTolerance OfKept(PlanDraft draft, PlanDraft kept)
    {
        bool isInDoubt = draft.KeptIncomplete.Any(row => row.Id == kept.VolumeId && row.Holders < kept.Shape.Copies);
        var places = kept.Copies.Zip(new KeptClaims(draft, kept).Copies, (copy, reported) => new FaultTolerance.Place(
            copy.Name, kept.Moves.LocalNode(copy)?.Name() ?? copy.Name, copy.Zone,
            Counts: copy.Claim?.Status?.Phase == "Bound" && (!isInDoubt || reported.IsIntact)));
        var tolerance = FaultTolerance.Of([.. places], hasNodes: true, kept.Shape.WriteQuorum, []);
        return tolerance with { Limit = tolerance.Limit is { } limit ? $"in the kept volume {kept.VolumeId}, {limit}" : null };
    }
}
