using Redoubt.Control.Resources;
using Redoubt.Orchestration.Restores;

namespace Redoubt.Operator.Planning;

/// <summary>Checks that the snapshot of an in-place restore or a rollback is readable now; its status only says it once was.</summary>
/// <param name="Obstacle">Why the snapshot cannot be read, as a clause. Null if it can, or the target is not a snapshot.</param>
/// <param name="IsPending">Storage pods that may have it are starting, or have not been asked yet.</param>
internal sealed record SnapshotProof(string? Obstacle, bool IsPending)
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);

    public static SnapshotProof Of(PlanDraft draft, RestoreStatus target)
    {
        if (target is not { Pin: { } pin, Groups: null })
        {
            return new(null, false);
        }

        // A snapshot that is being deleted is refused, because its pin would vanish while the pages are being copied.
        string? name = draft.Spec.RestoreTo?.Snapshot;
        if (draft.Snapshot.Snapshots?.Any(s => s.Metadata.Name == name && s.Metadata.DeletionTimestamp is null) == false)
        {
            return new($"DatabaseSnapshot {name} is deleted", false);
        }

        var source = target.VolumeId == draft.VolumeId ? draft : new PlanDraft(
            draft.Snapshot with { Cluster = VolumeView.Earlier(draft.Snapshot, target.VolumeId, target.StorageGeneration) });
        if (InPlace.AgainstSnapshot(source.Inventory, pin) is not { } why)
        {
            return new(null, false);
        }

        draft.CheckAgain(TimeSpan.FromSeconds(2));
        return new(
            $"DatabaseSnapshot {name} cannot be read, because {why}; bring its storage back, or name another target",
            source.Copies.Any(copy => IsAwaited(copy, draft.Snapshot.Now)));
    }

    private static bool IsAwaited(CopyState copy, DateTime now) => copy is { IsReady: true, Report: null } or { Claim: not null, Pod: null }
        || (!copy.Answers && now - copy.Pod?.Metadata.CreationTimestamp < StartLimit);
}
