using System.Globalization;
using Cronos;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Health;

namespace Redoubt.Operator.Planning;

/// <summary>Which snapshots the schedules of a cluster ask for now, and which of theirs are too old.</summary>
/// <param name="Create">To be made. A name says its time, so that one is never made twice.</param>
/// <param name="Delete">Not kept any more.</param>
/// <param name="Statuses">What each schedule says of itself.</param>
/// <param name="Next">When the next snapshot is due; null: never.</param>
public sealed record SchedulePlan(
    IReadOnlyList<DatabaseSnapshot> Create, IReadOnlyList<DatabaseSnapshot> Delete, IReadOnlyList<(SnapshotSchedule Of, SnapshotScheduleStatus Status)> Statuses, DateTime? Next)
{
    private const string TimeFormat = "yyyy-MM-ddTHH:mm:ssZ";
    private const string Active = "Active", Paused = "Paused", Invalid = "ScheduleInvalid";

    public static SchedulePlan Of(SnapshotsView view)
    {
        var (create, delete, statuses) = (new List<DatabaseSnapshot>(), new List<DatabaseSnapshot>(), new List<(SnapshotSchedule, SnapshotScheduleStatus)>());
        DateTime? soonest = null;
        foreach (var schedule in view.Schedules.Where(s => s.Metadata.DeletionTimestamp is null))
        {
            var name = schedule.Metadata.Name;
            var last = Parse(schedule.Status?.LastTime);
            CronExpression times;
            try
            {
                times = CronExpression.Parse(schedule.Spec.Schedule);
            }
            catch (Exception e) when (e is CronFormatException or MissingSeedException)
            {
                statuses.Add((schedule, Status(schedule, Invalid, $"spec.schedule cannot be read ({e.Message.TrimEnd('.')}); write for example \"0 3 * * *\"", last, null, view.Now)));
                continue;
            }

            // Its snapshots could only wait, one more each time.
            if (view.Cluster is not { Metadata.DeletionTimestamp: null })
            {
                string missing = $"There is no DatabaseCluster {view.ClusterName} in this namespace, so no snapshot is taken: create it, or delete the schedule";
                statuses.Add((schedule, Status(schedule, "NoCluster", missing, last, null, view.Now)));
                continue;
            }

            // Times that were missed, because nobody was there or it was paused, are made up for by one snapshot.
            var since = last ?? schedule.Metadata.CreationTimestamp ?? view.Now;
            var due = schedule.Spec.Paused ? null : Newest(times, since, view.Now);
            if (due is { } time)
            {
                last = time;
                create.Add(new DatabaseSnapshot
                {
                    Metadata = new V1ObjectMeta
                    {
                        Name = $"{name}-{time.ToString("yyyyMMdd-HHmm", CultureInfo.InvariantCulture)}",
                        NamespaceProperty = view.Namespace,
                        Annotations = RecordAnnotation.OfNewObject(),
                        Labels = new Dictionary<string, string> { [Names.ScheduleLabel] = Names.LabelValue(name) },
                    },
                    Spec = new DatabaseSnapshotSpec { Cluster = view.ClusterName },
                });
            }

            // Only what is there counts: a snapshot that waits for storage replaces none. One that is gone is deleted when it would have been.
            int kept = 0;
            delete.AddRange(view.Snapshots.Where(s => s.Metadata.Label(Names.ScheduleLabel) == Names.LabelValue(name) && s.Status?.Phase is SnapshotPhases.Ready or SnapshotPhases.Gone)
                .OrderByDescending(s => s.Metadata.Name, StringComparer.Ordinal).SkipWhile(s => (s.Status!.Phase == SnapshotPhases.Ready ? kept++ : kept) < schedule.Spec.Keep));
            var next = schedule.Spec.Paused ? null : times.GetNextOccurrence(view.Now);
            soonest = next is null || soonest < next ? soonest : next;
            string reason = schedule.Spec.Paused ? Paused : next is null ? Invalid : Active;
            string message = reason == Invalid ? "spec.schedule never matches a date; write for example \"0 3 * * *\"" : reason;
            statuses.Add((schedule, Status(schedule, reason, message, last, next, view.Now)));
        }

        return new SchedulePlan(create, delete, statuses, soonest);
    }

    private static SnapshotScheduleStatus Status(SnapshotSchedule of, string reason, string message, DateTime? last, DateTime? next, DateTime now)
    {
        var conditions = new ConditionBuilder(of.Status?.Conditions, of.Metadata.Generation, now);
        bool isReady = reason is Active or Paused;
        return new SnapshotScheduleStatus
        {
            LastTime = Text(last),
            NextTime = Text(next),
            Message = message,
            ObservedGeneration = of.Metadata.Generation,
            Conditions = [conditions.Build(ConditionTypes.Ready, isReady, reason, message), .. conditions.Build(isReady ? null : Shortfall.Of(reason, message))],
        };
    }

    /// <summary>The newest time after one moment and not after another.</summary>
    private static DateTime? Newest(CronExpression times, DateTime since, DateTime now)
    {
        // Years of minutes need not be gone through: the newest is among the last ones, unless they are rare.
        foreach (var back in (TimeSpan[])[TimeSpan.FromHours(1), TimeSpan.FromDays(1), TimeSpan.FromDays(32)])
        {
            if (now - back > since && times.GetOccurrences(now - back, now, fromInclusive: false, toInclusive: true).LastOrDefault() is var recent && recent != default)
            {
                return recent;
            }
        }

        return times.GetOccurrences(since, now > since ? now : since, fromInclusive: false, toInclusive: true).LastOrDefault() is var found && found != default ? found : null;
    }

    private static DateTime? Parse(string? text) =>
        DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal | DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    private static string? Text(DateTime? time) => time?.ToString(TimeFormat, CultureInfo.InvariantCulture);
}
