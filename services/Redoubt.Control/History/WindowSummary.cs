using System.Globalization;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Protocol.Configurations;
using Redoubt.Wal;

namespace Redoubt.Control.History;

/// <summary>
/// A cluster's history window, combined from the reports of its storage copies. A point in time is inside the window when a write quorum of
/// copies can still pin it.
/// </summary>
/// <param name="Status">The value for <c>status.history</c> of the cluster's resource.</param>
/// <param name="IsKept">The state of the condition <see cref="ConditionTypes.HistoryWindow"/>: true if no limit shortens the window, false
/// if one does, and null if too few copies report.</param>
/// <param name="Reason">The condition's reason: <see cref="Kept"/>, <see cref="TooFewCopies"/> or one of
/// <see cref="HistoryLimits"/>.</param>
/// <param name="Message">The condition's message. It has no figure that changes with each report.</param>
public sealed record WindowSummary(HistoryStatus Status, bool? IsKept, string Reason, string Message)
{
    /// <summary>No limit shortens the window. A new or enlarged window may still be filling up.</summary>
    public const string Kept = "Kept";

    /// <summary>Fewer copies than a write quorum report a window.</summary>
    public const string TooFewCopies = "TooFewCopies";

    public static WindowSummary Of(TimeSpan window, int writeQuorum, IEnumerable<HistoryReport?> copies) =>
        Of(window, writeQuorum, copies, []);

    /// <summary>
    /// The window of a volume with three page copies. Besides a write quorum, two holders of each shard must be able to pin a point.
    /// </summary>
    /// <param name="window">The length that is asked for.</param>
    /// <param name="copies">What each copy reports; null for one that does not answer or keeps no window.</param>
    /// <param name="holders">For each shard, what its current holders report. If only one holder reports, that one is enough.</param>
    public static WindowSummary Of(
        TimeSpan window, int writeQuorum, IEnumerable<HistoryReport?> copies, IEnumerable<IEnumerable<HistoryReport?>> holders)
    {
        var reports = copies.OfType<HistoryReport>().ToList();
        var status = new HistoryStatus
        {
            Window = Duration.Format(window),
            Bytes = reports.Max(r => (long?)r.Bytes),
            MaxBytes = reports.Min(r => (long?)r.MaxBytes),
        };
        var counting = reports.Where(r => r.FromLsn is not null).OrderBy(r => Lsn.Parse(r.FromLsn!).Value).ToList();

        // A point is usable when enough copies of every set reach back to it: the holders of each shard, and a write quorum.
        var sets = holders.Select(shard => shard.OfType<HistoryReport>().Where(r => r.FromLsn is not null).ToList())
            .Select(shard => (Reports: shard, Needed: Math.Clamp(shard.Count, 1, PageLayouts.Holders - 1)))
            .Append((Reports: counting, Needed: writeQuorum)).ToList();
        if (sets.Exists(set => set.Reports.Count < set.Needed))
        {
            status.Message = "too few storage copies report the history window";
            return new WindowSummary(status, null, TooFewCopies, status.Message);
        }

        // Each set reaches back as far as its Needed-th oldest report does. The window begins at the latest of those starts.
        status.FromLsn = sets.Max(set => set.Reports.Select(r => Lsn.Parse(r.FromLsn!)).Order().ElementAt(set.Needed - 1)).ToString();

        // The same holds for the time. MaxValue stands for a report without a time, so that such a report sorts last.
        var latest = sets.Max(set => set.Reports.Select(r => r.FromTime ?? DateTimeOffset.MaxValue).Order().ElementAt(set.Needed - 1));
        DateTimeOffset? from = latest == DateTimeOffset.MaxValue ? null : latest;

        // The time is rounded up to a whole second, so that the time shown is inside the window.
        status.FromTime = from?.AddTicks(TimeSpan.TicksPerSecond - 1).UtcDateTime
            .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

        // No copy takes a pin below another one's horizon, so one copy's limit shortens the window of all.
        status.LimitedBy = counting.FindLast(r => r.LimitedBy is not null)?.LimitedBy;
        if (status.LimitedBy is not { } limit)
        {
            return new WindowSummary(status, true, Kept, $"history is kept for {status.Window}");
        }

        status.Message = $"the history window is shorter than {status.Window}: " + limit switch
        {
            HistoryLimits.Size => "it has reached its size limit; raise spec.history.maxSize (--history-max-size)",
            HistoryLimits.Space => "the storage volume is short of free space; expand it or delete data",
            HistoryLimits.Memory => "the index of its WAL has reached an eighth of storage's memory; give storage more memory",
            HistoryLimits.OpenFiles => "storage may open no more WAL files; raise its limit of open files (ulimit -n)",
            _ => limit,
        };
        return new WindowSummary(status, false, limit, status.Message);
    }
}
