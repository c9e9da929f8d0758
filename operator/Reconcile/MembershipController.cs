using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Issues the membership configurations of all volumes (docs/decisions/0115). It has its own loop, so that slow storage delays no failover.
/// It calls storage only if a pod reports a disk that is not a member or lacks the newest configuration, or if the issuer's record is
/// missing, lacks the page layout, or is behind a disk's progress.
/// </summary>
public sealed class MembershipController(
    OperatorOptions options, KubeApi api, ObjectCaches caches, DataPlaneMonitor monitor, EventRecorder events,
    TimeProvider time, ILogger log)
{
    private const int Workers = 4;

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>How often the disks' progress is recorded: normally, and while a copy is down.</summary>
    private static readonly TimeSpan SettledPoll = TimeSpan.FromMinutes(1), DegradedPoll = TimeSpan.FromSeconds(5);

    private readonly WorkQueue<ObjectKey> _queue = new(time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));

    /// <summary>Runs until cancelled. Call it before the monitor runs.</summary>
    public Task RunAsync(CancellationToken cancel)
    {
        monitor.Changed += _queue.Add;
        caches.Clusters.Changed += (old, now) =>
        {
            if (old is not null && now is not null && (old.Generation(), old.Status?.VolumeId) != (now.Generation(), now.Status?.VolumeId))
            {
                _queue.Add(ObjectKey.Of(now));
            }
        };
        caches.ConfigMaps.Changed += (old, now) =>
        {
            if (now is null && old!.Metadata.Label(Names.ClusterLabel) is { } cluster)
            {
                _queue.Add(new ObjectKey(old.Metadata.NamespaceProperty, cluster));
            }
        };
        var worker = new QueueWorker(
            _queue, new Repeats(time), ReconcileAsync, (key, e, times) => Log.MembershipFailed(log, key, e, times));
        return Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => worker.RunAsync(cancel)));
    }

    // A lost record is rebuilt at once: that needs a write quorum, which may be gone by the time a disk has to be replaced.
    private static bool IsUnsettled(List<SegmentReport> segments, bool hasRecord) =>
        segments.Exists(s => s.Membership is not null && (s.Membership != MembershipStates.Member || !hasRecord))
        || segments.DistinctBy(s => s.Generation).Count() > 1;

    /// <summary>Whether the record has the disk's present run and, if <paramref name="exactly"/> is set, its present version.</summary>
    private static bool IsRecorded(SegmentReport segment, VolumeConfiguration? record, bool exactly) => segment.Run is null
        || record?.Seen.Any(s => s.Group == segment.Group && s.Disk == segment.Disk && (long)s.Run == segment.Run
            && (!exactly || (long)s.Version == segment.DiskVersion)) == true;

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        if (caches.Clusters.Get(key) is not { Metadata.DeletionTimestamp: null } cluster || ClusterAdoption.IsPending(cluster)
            || OperatorClaim.OfAnother(cluster, options.Name, time.GetUtcNow().UtcDateTime) is not null)
        {
            return null;
        }

        var reports = monitor.Reports(key);
        var volumes = caches.Pods.OwnedBy(key).Where(p => p.IsStorage() && p.Status?.Phase == "Running")
            .GroupBy(p => Names.StorageGeneration(key.Name, p.Metadata.Name)).ToList();
        var pauses = new List<TimeSpan?>();
        foreach (var pods in volumes)
        {
            var copies = pods.Select(p => reports.GetValueOrDefault(p.Metadata.Name)).Where(r => r is { IsReachable: true }).ToList();
            var segments = copies.SelectMany(r => r!.Storage?.Segments ?? []).ToList();
            var map = caches.ConfigMaps.Get(key with { Name = Names.Membership(key.Name, pods.Key) });
            var claim = caches.Claims.OwnedBy(key).FirstOrDefault(c => Names.StorageGeneration(key.Name, c.Metadata.Name) == pods.Key);
            if (claim?.Metadata.Label(Names.VolumeLabel) is not { } volume)
            {
                pauses.Add(Poll);
                continue;
            }

            var record = MembershipRecord.Decode(volume, map);

            // A new cluster's storage may run before its status has the number of copies.
            var shape = VolumeShape.ForCopies(
                ClaimBuilder.CopiesOf(claim) ?? cluster.Spec.Storage.Copies, ClaimBuilder.GroupsOf(claim) ?? cluster.Spec.Storage.Groups);
            var wanted = WantedLayout(cluster, pods.Key, shape);
            bool hasLayout = new Reconfiguration(shape, []) { Layout = wanted }.HasLayout(record);
            bool isUnsettled = IsUnsettled(segments, hasRecord: map is not null) || !hasLayout
                || segments.Exists(s => !IsRecorded(s, record, exactly: false));
            if (isUnsettled || segments.Exists(s => !IsRecorded(s, record, exactly: true)))
            {
                var disks = CopyDisks.Of(key.Name, pods.Key, shape.Copies, caches.Claims.OwnedBy(key), caches.Pods.OwnedBy(key));
                var layout = record is null ? null : wanted;
                await IssueAsync(
                    cluster, pods.Key, disks.ConvertAll(copy => EndpointsOf(copy, pods)), shape, layout, volume, record?.Generation ?? 0,
                    cancel);
            }

            pauses.Add(isUnsettled ? Poll : copies.Count < shape.Copies ? DegradedPoll : SettledPoll);
        }

        return pauses.Min();
    }

    private static CopyEndpoints EndpointsOf(CopyDisks copy, IEnumerable<V1Pod> running)
    {
        return new(Of(copy.Holder)) { Successor = Of(copy.Successor), IsMoving = copy.Successor is not null || copy.Leaving.Count > 0 };

        string? Of(string? name) =>
            running.Where(pod => pod.Name() == name && pod.Status.PodIP is [_, ..]).Select(StoragePods.EndpointOf).FirstOrDefault();
    }

    /// <summary>The spec's page layout; null: the pages stay where they are, as they do in an earlier volume.</summary>
    private static PageLayout? WantedLayout(DatabaseCluster cluster, int generation, VolumeShape shape) =>
        cluster.Spec is { Paused: false, Storage: var spec } && generation == Names.StorageGeneration(cluster)
        && shape.Copies == spec.Copies && (shape.Groups == spec.Groups || spec.Groups > 1)
        && PageLayoutPlan.Refusal(spec, spec.Groups) is null ? PageLayoutPlan.Wanted(spec) : null;

    private async Task IssueAsync(
        DatabaseCluster cluster, int generation, List<CopyEndpoints> copies, VolumeShape shape, PageLayout? layout, string volume,
        ulong known, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        using var storage = StoragePods.Open(caches, cluster, (generation, volume));
        var issued = new List<VolumeConfiguration>();
        var issuer = new ConfigurationIssuer(volume, shape, new MembershipRecord(api, cluster, generation, volume))
        {
            Issued = issued.Add,
            Layout = layout,
        };
        bool mayCreate = generation == Names.StorageGeneration(cluster)
            && !OriginRecord.HasDatabase(cluster, volume, caches.Claims.OwnedBy(key));
        await new MembershipRound(issuer, storage, time).RunAsync(copies, mayCreate, known, cancel);
        foreach (var configuration in issued)
        {
            string line = configuration.Describe();
            Log.Step(log, key.ToString(), line);
            await events.RecordAsync(cluster, new PlannedEvent(false, "MembershipChanged", PlannedEvent.Capital(line)), cancel);
        }
    }
}
