using System.Globalization;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>Tells how far the archive is. Storage writes it by itself; nothing that fails about it holds up a commit.</summary>
internal static class ArchivePlan
{
    /// <summary>Reason when the archive does not get on.</summary>
    public const string Behind = "ArchiveBehind";

    /// <summary>Reason when the archive is not the cluster's own: another key, database or log.</summary>
    public const string Mismatch = "ArchiveMismatch";

    /// <summary>Reason when the archive has lost objects or log, or base backups fail.</summary>
    public const string NotRestorable = "ArchiveNotRestorable";

    /// <summary>A store that fails for a moment is worth no word.</summary>
    public const long ToleratedMs = 10_000;

    /// <summary>How old the word of a storage pod can be.</summary>
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(5);

    /// <summary>Whether a copy that writes the archive has not got on for a while.</summary>
    public static bool IsBehind(ArchiveReport? archive) => archive is { Problem: not null, LagMs: > ToleratedMs } or { IsMismatch: true };

    /// <summary>Why the cluster gets no new volume: that would call itself the successor of a history that may be another one. Null: it can.</summary>
    public static string? AgainstNewVolume(PlanDraft draft) =>
        draft.Spec.ObjectStore is not null && Reports(draft).Any(group => group.Any(a => a.IsMismatch) && !group.Any(a => a is { IsWriter: true, Problem: null }))
            ? "its storage refuses its archive, which may have another history; fix spec.objectStore or give it a new URL first"
            : null;

    /// <summary>Whether all is archived that was committed until a moment: something later is, or there is nothing else.</summary>
    public static bool Reaches(PlanDraft draft, DateTimeOffset moment)
    {
        var reports = Reports(draft);
        return reports[0].Any(a => a.LastCommit > moment)
            || (draft.Snapshot.Now - moment.UtcDateTime > Age
                && Enumerable.Range(0, draft.Groups).All(g => reports[g].Any(a => a is { IsWriter: true, LagMs: 0, Problem: null } && Lsn.TryParse(a.At, out var at) && at.Value > 0)));
    }

    /// <returns>Null when the cluster has no archive.</returns>
    public static ArchiveStatus? Status(PlanDraft draft)
    {
        if (draft.Spec.ObjectStore is not { } store || draft.Cluster.Metadata.DeletionTimestamp is not null)
        {
            return null;
        }

        var reports = Reports(draft);
        var behind = reports.SelectMany(r => r).Where(IsBehind).MaxBy(a => (a.IsMismatch, a.LagMs));
        if (behind is not null && !reports.All(g => g.Any(a => a is { IsWriter: true, Problem: null })))
        {
            draft.Problems.Add(behind.IsMismatch ? new Problem(Mismatch, $"Nothing is archived to {store.Url}: {behind.Problem}") : new Problem(
                Behind, $"WAL archiving to {store.Url} is stalled ({behind.Problem!.TrimEnd('.')}). Commits continue, and storage keeps their WAL until it is archived: fix the object store or spec.objectStore"));
        }

        var groups = Enumerable.Range(0, draft.Groups).Select(g => reports[g].Select(report => report.Window).ToList()).ToList();
        if (groups.SelectMany(g => g).Select(w => w?.Problem).FirstOrDefault(p => p is not null) is { } problem && behind is null)
        {
            draft.Problems.Add(new Problem(NotRestorable, $"The archive in {store.Url} is not fully restorable: {problem.TrimEnd('.')}"));
        }

        var old = draft.OldStatus.Archive;
        long? lag = reports.Count == 0 ? old?.LagSeconds : reports.Max(g => g.Min(a => a.LagMs)) / 1000;
        long? estimate = reports.SelectMany(r => r).Max(a => a.EstimatedRestoreSeconds) ?? old?.EstimatedRestoreSeconds;
        if (WindowReport.Common(groups) is not { } window)
        {
            // While a group has no writer, what was last seen stays.
            return new ArchiveStatus { FromLsn = old?.FromLsn, FromTime = old?.FromTime, Lsn = old?.Lsn, Time = old?.Time, LagSeconds = lag, Age = BackupAge(draft, old?.Lsn, lag), BaseConfirmed = old?.BaseConfirmed, EstimatedRestoreSeconds = estimate };
        }

        // Times are cut to seconds, towards the inside of the window.
        return new ArchiveStatus
        {
            FromLsn = window.From,
            FromTime = Seconds(window.FromTime?.AddTicks(TimeSpan.TicksPerSecond - 1)),
            Lsn = window.To,
            Time = Seconds(window.ToTime),
            LagSeconds = lag,
            Age = BackupAge(draft, window.To, lag),
            BaseConfirmed = window.BaseConfirmed,
            EstimatedRestoreSeconds = window.To is null ? null : estimate,
        };
    }

    /// <summary>In the units of kubectl's own ages. An idle cluster's backup has all its commits, and so does not age.</summary>
    private static string? BackupAge(PlanDraft draft, string? restorable, long? lag) => lag switch
    {
        _ when draft.Problems.Exists(p => p.Reason is Mismatch or NotRestorable || (p.Reason == Behind && lag is not > 0)) => "failing",
        _ when restorable is null => "none",
        null => null,
        < 120 => $"{lag}s",
        < 2 * 3600 => $"{lag / 60}m",
        < 2 * 86400 => $"{lag / 3600}h",
        _ => $"{lag / 86400}d",
    };

    private static string? Seconds(DateTimeOffset? time) => time?.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    private static ILookup<int, ArchiveReport> Reports(PlanDraft draft) =>
        draft.Copies.SelectMany(c => Enumerable.Range(0, draft.Groups).Select(g => (Group: g, c.Segment(g)?.Archive)))
            .Where(r => r.Archive is not null).ToLookup(r => r.Group, r => r.Archive!);
}
