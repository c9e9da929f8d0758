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

    /// <summary>A store that fails for a moment is worth no word.</summary>
    public const long ToleratedMs = 10_000;

    /// <summary>How old the word of a storage pod can be.</summary>
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(5);

    /// <summary>Whether a copy that writes the archive has not got on for a while.</summary>
    public static bool IsBehind(ArchiveReport? archive) => archive is { Problem: not null, LagMs: > ToleratedMs };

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
        var behind = reports.SelectMany(r => r).Where(IsBehind).MaxBy(a => a.LagMs);
        if (behind is not null && !reports.All(g => g.Any(a => a is { IsWriter: true, Problem: null })))
        {
            draft.Problems.Add(new Problem(
                Behind, $"The archive in {store.Url} does not get on ({behind.Problem!.TrimEnd('.')}). Commits go on, and storage keeps their log until it does: put the store or spec.objectStore right"));
        }

        // What a group's archive has is known to the copy that writes it; the volume's is as far as that of the last group.
        var ends = Enumerable.Range(0, draft.Groups).Select(g => reports[g].Select(a => Lsn.TryParse(a.At, out var at) ? at.Value : 0).DefaultIfEmpty().Max()).ToList();
        var old = draft.OldStatus.Archive;
        bool hasBase = old?.Lsn is not null || Enumerable.Range(0, draft.Groups).All(g => reports[g].Any(a => Lsn.TryParse(a.Base, out var at) && at.Value > 0));
        return new ArchiveStatus
        {
            Lsn = ends.Min() > 0 && hasBase ? new Lsn(ends.Min()).ToString() : old?.Lsn,
            Time = reports[0].Select(a => a.LastCommit).Max()?.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture) ?? old?.Time,
            LagSeconds = reports.Count == 0 ? old?.LagSeconds : reports.Max(g => g.Min(a => a.LagMs)) / 1000,
            EstimatedRestoreSeconds = reports.SelectMany(r => r).Max(a => a.EstimatedRestoreSeconds) ?? old?.EstimatedRestoreSeconds,
        };
    }

    private static ILookup<int, ArchiveReport> Reports(PlanDraft draft) =>
        draft.Copies.SelectMany(c => Enumerable.Range(0, draft.Groups).Select(g => (Group: g, c.Segment(g)?.Archive)))
            .Where(r => r.Archive is not null).ToLookup(r => r.Group, r => r.Archive!);
}
