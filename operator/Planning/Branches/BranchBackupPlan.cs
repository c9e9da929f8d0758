using Redoubt.Control.Resources;
using Redoubt.Orchestration.Branches;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>Applies <c>spec.backup</c> to storage, and reports the state of the backup.</summary>
internal static class BranchBackupPlan
{
    public const string NoArchive = "NoArchive";

    /// <summary>Why <c>spec.backup</c> cannot be followed; null: it can, or is not set.</summary>
    public static string? WithoutArchive(BranchDraft draft) => draft.Spec.Backup == true && draft.Cluster.Spec.ObjectStore is null
        ? $"spec.backup needs the archive of {draft.Spec.Cluster}: give that cluster a spec.objectStore, or remove spec.backup"
        : null;

    /// <summary>The id of a volume's last script. Empty if the volume has no scripts, and null if their Secret is lost.</summary>
    public static string? LastScript(BranchDraft draft, string volume, int? count) => count is null or 0 ? ""
        : NextVolumePlan.ScriptsIn(draft.VolumeSecret(volume))?.Scripts is [.., var last] ? last.Id : null;

    /// <summary>The status of a backup that gets no more WAL. It still says where the archive is.</summary>
    public static BranchBackupStatus? Stopped(BranchBackupStatus? last) =>
        last is null ? null : last with { State = BranchBackupStatus.Stopped, LagSeconds = null, Message = null };

    public static void Plan(BranchDraft draft, Branch stored)
    {
        var backup = BackupStatus.Of(stored, draft.Cluster.Spec.ObjectStore?.Url);
        draft.Status = draft.Status with { Backup = backup ?? Stopped(draft.Status.Backup) };
        bool isWanted = draft.Spec.Backup == true;
        if (WithoutArchive(draft) is { } refusal)
        {
            draft.Problems.Add(new Problem(NoArchive, refusal));
        }
        else if (isWanted != (backup is not null))
        {
            // Without the scripts, storage cannot be told from which point the data is masked. The branch then fails, and says why.
            if ((isWanted ? LastScript(draft, stored.Volume, draft.Status.Scripts) : "") is { } script)
            {
                Ask(draft, new() { Root = draft.Status.RootVolumeId, Volume = stored.Volume, Backup = isWanted, LastScript = script });
            }
        }
        else if (backup is { State: BranchBackupStatus.Failing })
        {
            draft.Problems.Add(new Problem("BackupFailing", $"The backup to {backup.Url} fails: {backup.Message}"));
        }
    }

    private static void Ask(BranchDraft draft, SetBackupRequest request)
    {
        if (draft.Ask(new StorageCall.SetBackup(request))?.Error is { } why)
        {
            draft.Problems.Add(new Problem("UpdateFailed", $"Storage has not taken spec.backup yet: {why}"));
        }
    }
}
