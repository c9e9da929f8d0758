using System.Runtime.InteropServices;

namespace Redoubt.Load.Samples;

/// <summary>Makes samples smaller by counting what is rare as <see cref="Term.Other"/>. Every sum of counts stays exact.</summary>
internal static class Folding
{
    /// <summary>Keeps the commonest terms of each kind, and the commonest rows of each second or minute.</summary>
    /// <param name="terms">How many statements are kept. Half as many waits, roles and applications are kept.</param>
    /// <param name="rows">How many rows are kept in each second, or in each minute without seconds. A row is one combination of wait,
    /// statement, role and application. The other rows keep only their wait.</param>
    /// <param name="keepsSeconds">If false, each minute's seconds are added up.</param>
    public static List<Minute> Fold(IReadOnlyList<Minute> minutes, int terms, int rows, bool keepsSeconds)
    {
        Dictionary<Term, long> waits = [], queries = [], users = [], applications = [];
        foreach (var minute in minutes)
        {
            foreach (var a in minute.Activities)
            {
                Add(waits, a.Wait, a.Count);
                Weigh(a.Query, a.User, a.Application, a.Count);
            }

            foreach (var (_, _, blocker, count) in minute.LockWaits)
            {
                Weigh(blocker.Query, blocker.User, blocker.Application, count);
            }
        }

        // Each of these four functions maps a term to itself if it is kept, and otherwise to Term.Other.
        var (wait, query) = (Keep(waits, terms / 2), Keep(queries, terms));
        var (user, application) = (Keep(users, terms / 2), Keep(applications, terms / 2));
        return
        [
            .. minutes.Select(minute => minute with
            {
                HasSeconds = keepsSeconds,
                Activities = Trim(
                    minute.Activities.Select(a => new Activity(
                        keepsSeconds ? a.Second : 0, wait(a.Wait), query(a.Query), user(a.User), application(a.Application), a.Count)),
                    rows),
                // Blockers get an eighth as many rows as activities, and the statements of a reading a quarter.
                LockWaits = Trim(minute.LockWaits.Select(w => w with { Blocker = Rename(w.Blocker) }), rows / 8, keepsSeconds),
                Readings = Trim(minute.Readings, rows / 4, keepsSeconds),
            }),
        ];

        void Weigh(Term statement, Term role, Term name, int count)
        {
            Add(queries, statement, count);
            Add(users, role, count);
            Add(applications, name, count);
        }

        Blocker Rename(Blocker b) =>
            b with { User = user(b.User), Application = application(b.Application), Query = query(b.Query), Blocked = query(b.Blocked) };
    }

    private static void Add<T>(Dictionary<T, long> sums, T key, long count)
        where T : notnull => CollectionsMarshal.GetValueRefOrAddDefault(sums, key, out _) += count;

    /// <summary>
    /// Returns a function that keeps the terms with the largest weights, and maps all others to <see cref="Term.Other"/>.
    /// </summary>
    private static Func<Term, Term> Keep(Dictionary<Term, long> weights, int most)
    {
        var kept = weights.OrderByDescending(w => w.Value).Take(most).Select(w => w.Key).ToHashSet();
        return term =>
        {
            if (!kept.TryGetValue(term, out var same))
            {
                return Term.Other;
            }

            // Equal terms share one instance, which takes the query ID from any of them that has it.
            same.QueryId = same.QueryId == 0 ? term.QueryId : same.QueryId;
            return same;
        };
    }

    private static List<Activity> Trim(IEnumerable<Activity> activities, int rows)
    {
        List<Activity> kept = [];
        foreach (var second in activities.GroupBy(a => a.Second))
        {
            var all = Sum(second);
            kept.AddRange(all.Count <= rows ? all : Sum(all.OrderByDescending(a => a.Count).Select(
                (a, rank) => rank < rows ? a : a with { Query = Term.Other, User = Term.Other, Application = Term.Other })));
        }

        return kept;
    }

    /// <summary>Merges the activities that are equal except for their counts.</summary>
    private static List<Activity> Sum(IEnumerable<Activity> activities)
    {
        Dictionary<Activity, long> sums = [];
        foreach (var a in activities)
        {
            Add(sums, a with { Count = 0 }, a.Count);
        }

        return [.. sums.Select(s => s.Key with { Count = (int)s.Value })];
    }

    private static List<Reading> Trim(IReadOnlyList<Reading> readings, int statements, bool keepsSeconds) =>
        [.. (keepsSeconds || readings.Count == 0 ? readings : [Reading.Sum(readings)]).Select(reading => reading.Trim(statements))];

    /// <summary>
    /// Keeps the largest lock waits whole. The others first lose their process IDs, which merges alike blockers, and those beyond twice as
    /// many rows are then counted as <see cref="Blocker.Other"/>.
    /// </summary>
    private static List<LockWait> Trim(IEnumerable<LockWait> waits, int rows, bool keepsSeconds) =>
    [
        .. waits.GroupBy(w => keepsSeconds ? w.First : 0).SelectMany(second =>
        {
            var withoutPids = Sum(Sum(second).Select((w, rank) => rank < rows ? w : w with { Blocker = w.Blocker with { Pid = 0 } }));
            return Sum(withoutPids.Select((w, rank) => rank < 2 * rows ? w : w with { Blocker = Blocker.Other }));
        }),
    ];

    private static IEnumerable<LockWait> Sum(IEnumerable<LockWait> waits) => waits.GroupBy(w => w.Blocker)
        .Select(same => new LockWait(same.Min(w => w.First), same.Max(w => w.Last), same.Key, same.Sum(w => w.Count)))
        .OrderByDescending(w => w.Count);
}
