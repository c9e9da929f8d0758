using System.Globalization;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Issues the configurations of every cluster's volumes (docs/decisions/0115). It calls storage only while a pod's status shows a disk
/// that is no member or lacks the newest configuration, or the record is missing.
/// A loop of its own, so that slow storage delays no failover.
/// </summary>
public sealed class MembershipController(
    OperatorOptions options, KubeApi api, ObjectCaches caches, DataPlaneMonitor monitor, EventRecorder events,
    TimeProvider time, ILogger log)
{
    private const int Workers = 4;

    /// <summary>A small volume is rebuilt at once, so a new joint configuration is followed closely for so many rounds.</summary>
    private const int JointRounds = 20;
    private static readonly TimeSpan JointPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private readonly WorkQueue<ObjectKey> _queue = new(time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));

    /// <summary>Runs until cancelled. Call it before the monitor runs.</summary>
    public Task RunAsync(CancellationToken cancel)
    {
        monitor.Changed += _queue.Add;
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

    private static bool IsUnsettled(IEnumerable<PodReport?> reports, bool hasRecord)
    {
        var segments = reports.Where(r => r is { IsReachable: true }).SelectMany(r => r!.Storage?.Segments ?? []).ToList();

        // A lost record is rebuilt at once: that needs a write quorum, which may be gone by the time a disk has to be replaced.
        return segments.Exists(s => s.Membership is not null && (s.Membership != MembershipStates.Member || !hasRecord))
            || segments.DistinctBy(s => s.Generation).Count() > 1;
    }

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        if (caches.Clusters.Get(key) is not { Metadata.DeletionTimestamp: null } cluster
            || OperatorClaim.OfAnother(cluster, options.Name, time.GetUtcNow().UtcDateTime) is not null)
        {
            return null;
        }

        var reports = monitor.Reports(key);
        var volumes = caches.Pods.OwnedBy(key).Where(p => p.Role() == Names.Storage && p.Status?.Phase == "Running")
            .GroupBy(p => Names.StorageGeneration(key.Name, p.Metadata.Name))
            .Where(pods => IsUnsettled(
                pods.Select(p => reports.GetValueOrDefault(p.Metadata.Name)),
                hasRecord: caches.ConfigMaps.Get(key with { Name = Names.Membership(key.Name, pods.Key) }) is not null))
            .ToList();
        foreach (var pods in volumes)
        {
            await IssueAsync(cluster, pods.Key, pods, cancel);
        }

        return volumes.Count > 0 ? Poll : null;
    }

    private async Task IssueAsync(DatabaseCluster cluster, int generation, IEnumerable<V1Pod> pods, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        var claim = caches.Claims.OwnedBy(key).FirstOrDefault(c => Names.StorageGeneration(key.Name, c.Metadata.Name) == generation);
        if (claim?.Metadata.Label(Names.VolumeLabel) is not { } volume)
        {
            return;
        }

        string secret = Names.TlsSecret(key.Name, generation);
        var certificates = caches.Secrets.Get(key with { Name = secret }) ?? throw new TlsFilesException($"Secret {secret} is missing");
        using var channels = new StorageChannels(volume, pods, certificates);
        List<StorageTarget> targets =
        [
            .. channels.All.Select(c => new StorageTarget(
                int.Parse(c.Pod.Metadata.Label(Names.IndexLabel)!, CultureInfo.InvariantCulture),
                new SegmentService.SegmentServiceClient(c.Channel))),
        ];
        var issued = new List<VolumeConfiguration>();
        var shape = VolumeShape.ForCopies(cluster.Spec.Storage.Copies, ClaimBuilder.GroupsOf(claim) ?? cluster.Spec.Storage.Groups);
        var issuer = new ConfigurationIssuer(volume, shape, new MembershipRecord(api, cluster, generation, volume)) { Issued = issued.Add };
        bool mayCreate = generation == Names.StorageGeneration(cluster) && !PlanDraft.HadDatabase(cluster.Status);
        for (int round = 0; round < JointRounds; round++)
        {
            if ((await issuer.StepAsync(targets, mayCreate, cancel)).Configuration is not { Next.Count: > 0 } || issued.Count == 0)
            {
                break;
            }

            await Task.Delay(JointPoll, time, cancel);
        }

        foreach (var configuration in issued)
        {
            string line = configuration.Describe();
            Log.Step(log, key.ToString(), line);
            await events.RecordAsync(cluster, new PlannedEvent(false, "MembershipChanged", PlannedEvent.Capital(line)), cancel);
        }
    }
}
