using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>Reports the branches, snapshots and unarchived WAL that are lost, or that a copy lacks.</summary>
internal static class InventoryPlan
{
    public const string Incomplete = "DataIncomplete", Lost = "DataLost";

    /// <summary>A new disk lacks every branch at first. Lost ones are all listed, because their objects read this list.</summary>
    private const int MostListed = 20;
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(2);

    /// <returns><c>status.incomplete</c>.</returns>
    public static IList<HoldingStatus>? Report(PlanDraft draft)
    {
        // An operator that has just started has not asked every pod yet, so it keeps the last list.
        var listed = draft.Copies.Any(c => draft.Remembered(c, 0) is not null)
            ? draft.OldStatus.Incomplete?.Where(h => h.Kind != HoldingKinds.Volume).ToList()
            : [.. draft.Inventory.Incomplete.Where((h, rank) => h.IsLost || rank < MostListed).Select(h => Named(draft, h).ToStatus())];
        listed = [.. (listed ?? []).Concat(draft.KeptIncomplete).DistinctBy(h => (h.Id, h.Message)).OrderByDescending(h => h.Lost)];
        if (listed is not [var worst, ..])
        {
            return null;
        }

        // The problem is left out while there is no write quorum, or it would come first and look like the cause of the outage.
        if (draft.Copies.Count(c => c.IsReady) >= draft.Shape.WriteQuorum)
        {
            string message = PlannedEvent.Capital(worst.Message!) + (listed.Count > 1 ? "; status.incomplete lists more" : "");
            bool isStalled = draft.Inventory.Incomplete.Any(holding => holding.Stall is not null);
            draft.Problems.Add(new Problem(worst.Lost ? Lost : Incomplete, message) { IsTransient = !worst.Lost && !isStalled });
        }

        if (listed.Any(holding => !holding.Lost))
        {
            draft.CheckAgain(CheckEvery);
        }

        return listed;
    }

    /// <summary>Why the snapshot or branch with an id is lost; null: it is not.</summary>
    public static string? LossOf(DatabaseCluster? cluster, string? id) =>
        cluster?.Status?.Incomplete?.FirstOrDefault(h => h.Lost && h.Id == id)?.Message is { } why ? PlannedEvent.Capital(why) : null;

    /// <summary>A fingerprint of the lost ids, which changes whenever a snapshot or branch becomes or stops being lost.</summary>
    public static string Losses(DatabaseCluster? cluster) =>
        string.Join(' ', (cluster?.Status?.Incomplete ?? []).Where(h => h.Lost).Select(h => h.Id));

    /// <summary>Gives a snapshot the name of its DatabaseSnapshot, which differs from its name in storage.</summary>
    private static Holding Named(PlanDraft draft, Holding holding) =>
        holding.Kind == HoldingKinds.Snapshot && draft.Snapshot.Snapshots?.FirstOrDefault(s => s.Status?.Pin == holding.Id) is { } snapshot
            ? holding with { Name = snapshot.Name() }
            : holding;
}
