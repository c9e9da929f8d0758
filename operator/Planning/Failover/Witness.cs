using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol;

namespace Redoubt.Operator.Planning.Failover;

/// <summary>Storage's evidence on whether a primary is alive. Only copies that answer count.</summary>
/// <param name="IsWriter">The newest epoch is this pod's.</param>
/// <param name="Silence">How long a write quorum of some group has heard no writer; null when too few copies say.</param>
/// <param name="Lease">How long the pod answers clients after storage last heard it.</param>
/// <param name="HoldsLease">Enough copies of every group may have heard the pod within <paramref name="Lease"/>.</param>
/// <param name="IsHeard">A write quorum of every group may have heard the pod within <see cref="Suspicion"/>.</param>
internal sealed record Witness(bool IsWriter, TimeSpan? Silence, TimeSpan Lease, bool HoldsLease, bool IsHeard)
{
    /// <summary>A writer sends at least once a second, so one that is silent for this long is not committing.</summary>
    public static readonly TimeSpan Suspicion = TimeSpan.FromSeconds(5);

    private const int DefaultLeaseMs = 10_000;

    /// <summary>The pod answers no client now: its lease needs (copies - quorum + 1) copies, so one of the silent quorum.</summary>
    public bool HasLostLease => IsWriter && Silence >= Lease;

    public static Witness Of(PlanDraft draft, V1Pod pod)
    {
        var (copies, quorum) = (draft.Shape.Copies, draft.Shape.WriteQuorum);
        var segments = Segments(draft).ToList();
        var silences = Enumerable.Range(0, draft.Groups).Select(group => segments.Where(s => s.Group == group)
            .Select(s => TimeSpan.FromMilliseconds(s.WriterSilentMs!.Value)).OrderDescending().ToList()).ToList();
        long epoch = segments.Select(s => s.Epoch).DefaultIfEmpty().Max();
        bool isWriter = segments.Any(s => s.Epoch == epoch && WriterId.Parse(s.Writer ?? "").Name == pod.Metadata.Name);
        var lease = LeaseOf(pod);
        var silence = silences.Max(group => group.Count >= quorum ? group[quorum - 1] : (TimeSpan?)null);
        if (silence is { } heard && draft.LastAsleep(pod) is { } slept)
        {
            // A primary that sleeps sends nothing to storage; only the time since then counts against it.
            silence = Durations.Min(heard, Durations.Max(TimeSpan.Zero, draft.Snapshot.Now - slept));
        }

        return new Witness(
            isWriter,
            silence,
            lease,
            isWriter && silences.All(group => MayHear(group, lease) > copies - quorum),
            isWriter && silences.All(group => MayHear(group, Suspicion) >= quorum));

        // Counts the copies that may have heard the writer in time. If any copy did, those that do not report are assumed to have too.
        int MayHear(List<TimeSpan> group, TimeSpan within) =>
            group.Exists(s => s < within) ? copies - group.Count(s => s >= within) : 0;
    }

    /// <summary>The highest turn of this cluster that storage has seen; the API forgets turns when etcd is restored.</summary>
    public static long HighestTurn(PlanDraft draft) => Segments(draft).Select(s => WriterId.Parse(s.Writer ?? ""))
        .Where(writer => writer.Cluster == draft.Cluster.Metadata.Uid).Select(writer => writer.Turn).DefaultIfEmpty().Max();

    private static IEnumerable<SegmentReport> Segments(PlanDraft draft) =>
        draft.Copies.Where(c => c.Answers).SelectMany(c => c.Report!.Storage!.Segments).Where(s => s.WriterSilentMs is not null);

    /// <summary><c>spec.settings</c> may set the lease.</summary>
    public static TimeSpan LeaseOf(V1Pod pod)
    {
        var own = pod.Spec?.Containers?.FirstOrDefault(c => c.Name == Names.Compute);
        string? value = own?.Env?.LastOrDefault(e => e.Name == Variables.LeaseMs)?.Value;
        return TimeSpan.FromMilliseconds(int.TryParse(value, CultureInfo.InvariantCulture, out int ms) ? ms : DefaultLeaseMs);
    }
}
