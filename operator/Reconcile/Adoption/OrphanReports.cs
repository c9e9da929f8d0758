using System.Collections.Concurrent;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Adoption;

/// <summary>Gathers the orphans that the loops find, and turns them into the cluster's <see cref="ConditionTypes.Orphans"/>.</summary>
internal sealed class OrphanReports
{
    private const int MostNamed = 10;

    /// <summary>Lists and reports lag behind the objects, so what has just been deleted looks like an orphan for a moment.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<ObjectKey, Findings> _clusters = new();

    /// <summary>Raised with a cluster whose orphans have changed.</summary>
    public event Action<ObjectKey>? Changed;

    public void Set(ObjectKey cluster, ResourceType kind, IReadOnlyList<Orphan> orphans)
    {
        if (!orphans.SequenceEqual(Of(cluster, kind)))
        {
            _clusters.GetOrAdd(cluster, _ => new()).ByKind[kind] = orphans;
            Changed?.Invoke(cluster);
        }
    }

    public IReadOnlyList<Orphan> Of(ObjectKey cluster, ResourceType kind) =>
        _clusters.GetValueOrDefault(cluster)?.ByKind.GetValueOrDefault(kind) ?? [];

    public void Forget(ObjectKey cluster) => _clusters.TryRemove(cluster, out _);

    /// <summary>Adds the condition and its event to a plan. It must not be called concurrently for one cluster.</summary>
    public ClusterPlan AddTo(ClusterPlan plan, ClusterSnapshot seen, bool knowsStreams)
    {
        var cluster = seen.Cluster;
        if (plan.Status is not { VolumeId: not null, Conditions: { } conditions } status || cluster.DeletionTimestamp() is not null)
        {
            return plan;
        }

        var found = _clusters.GetOrAdd(ObjectKey.Of(cluster), _ => new());
        found.Began ??= seen.Now;
        found.Slots = seen.Reports.GetValueOrDefault(status.Primary ?? "")?.Compute?.Slots ?? found.Slots;
        found.Since = found.ByKind.Values.SelectMany(o => o).Concat(Orphan.Volumes(seen))
            .Concat(Orphan.Slots(cluster, knowsStreams ? found.Slots : [], seen.Streams))
            .Distinct().ToDictionary(o => o, o => found.Since.GetValueOrDefault(o, seen.Now));
        var due = found.Since.Where(o => o.Value + Delay <= seen.Now).Select(o => o.Key).ToList();
        var old = cluster.Status?.Conditions?.FirstOrDefault(c => c.Type == ConditionTypes.Orphans);

        // The old condition is kept while it is too early to tell: just after the operator's start, or while no orphan is old enough.
        bool repeats = old is not null && due.Count == 0 && (found.Began + Delay > seen.Now || found.Since.Count > 0);
        status.Conditions = [.. conditions.Where(c => c.Type != ConditionTypes.Orphans)];
        if (repeats || due.Count > 0)
        {
            string message = repeats ? old!.Message : Describe(due);
            var builder = new ConditionBuilder(cluster.Status?.Conditions, cluster.Generation(), seen.Now);
            status.Conditions.Add(builder.Build(ConditionTypes.Orphans, true, "NoObject", message));
            plan = message == old?.Message ? plan : plan with { Events = [.. plan.Events, new(true, ConditionTypes.Orphans, message)] };
        }

        return repeats || due.Count < found.Since.Count
            ? plan with { CheckAgainAfter = Durations.Min(plan.CheckAgainAfter ?? Delay, Delay / 6) }
            : plan;
    }

    private static string Describe(List<Orphan> orphans) =>
        "The cluster keeps data that no object stands for. Create the objects again, or delete the data."
        + string.Concat(orphans.Select(o => $"\n{o.What}: {o.Command}").Order(StringComparer.Ordinal).Take(MostNamed))
        + (orphans.Count > MostNamed ? $"\nand {orphans.Count - MostNamed} more" : "");

    private sealed class Findings
    {
        public ConcurrentDictionary<ResourceType, IReadOnlyList<Orphan>> ByKind { get; } = new();

        public DateTime? Began { get; set; }

        /// <summary>The replication slots, as a primary last reported them.</summary>
        public IReadOnlyList<string> Slots { get; set; } = [];

        public Dictionary<Orphan, DateTime> Since { get; set; } = [];
    }
}
