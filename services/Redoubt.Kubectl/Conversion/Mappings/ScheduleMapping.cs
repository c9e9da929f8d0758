using System.Text.Json.Nodes;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>ScheduledBackups. The archive needs no schedule, so only those of volume snapshots become a SnapshotSchedule.</summary>
internal static class ScheduleMapping
{
    public static void Apply(ClusterDraft draft)
    {
        foreach (var backup in draft.PartsOf("ScheduledBackup"))
        {
            if (backup.Spec["method"].TakeLiteral() == "volumeSnapshot")
            {
                MapSnapshots(draft, backup);
            }
            else if (draft.Spec.Find("objectStore") is null)
            {
                backup.Spec.Omit(Reason.Unsupported("The new cluster has no archive. Write spec.objectStore, which needs no schedule."));
            }
            else
            {
                backup.Spec.Omit(Reason.Needless("The archive is continuous, and storage writes its base backups without a schedule."));
            }
        }
    }

    private static void MapSnapshots(ClusterDraft draft, InputObject backup)
    {
        if (CronOf(backup.Spec["schedule"].TakeLiteral() ?? "") is not { } schedule)
        {
            backup.Spec.Omit(Reason.Unsupported(
                "Redoubt has no such schedule. Write a SnapshotSchedule with a cron expression of five fields."));
            return;
        }

        var spec = new JsonObject { ["cluster"] = draft.Name, ["schedule"] = schedule };
        spec.Put("paused", backup.Spec["suspend"].TakeFlag());
        draft.AddResource("SnapshotSchedule", backup.Name, spec);
        draft.Notes.Add(
            $"The SnapshotSchedule {backup.Name} keeps 7 snapshots. They are on the cluster's own volumes, so they are no backup.");
        var instant = Reason.Needless("A snapshot is instant and online, and belongs to its schedule.");
        Array.ForEach(["backupOwnerReference", "online", "onlineConfiguration", "target"], field => backup.Spec[field].Omit(instant));
        backup.Spec["immediate"].Omit(Reason.Unsupported("A schedule waits for its first time. Run kubectl redoubt snapshot for one now."));
    }

    /// <summary>CloudNativePG's expressions begin with the second, and may lack the day of the week.</summary>
    private static string? CronOf(string schedule) => schedule.Replace('?', '*').Split(' ', StringSplitOptions.RemoveEmptyEntries) switch
    {
        ["@hourly" or "@daily" or "@weekly" or "@monthly"] => schedule.Trim(),
        ["@midnight"] => "@daily",
        [var second, ..] when !second.All(char.IsAsciiDigit) => null,
        [_, var minute, var hour, var day, var month] => $"{minute} {hour} {day} {month} *",
        [_, _, _, not "*", _, not "*"] => null, // It means either day there, and both at once here.
        [_, .. { Length: 5 } fields] => string.Join(' ', fields),
        _ => null,
    };
}
