using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Reconcile.Branches;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Reconcile;

/// <summary>Brings one cluster a step further: observe, plan, do, tell.</summary>
public sealed class ClusterReconciler(
    OperatorOptions options, ObjectCaches caches, PlanExecutor executor, Refusals refusals, StatusWriter statusWriter, EventRecorder events,
    DataPlaneMonitor monitor, GatewayWatcher gateways, UpgradeCalls upgrades, Expectations expectations, RecordKeeper records,
    DnsCheck dns, Secrets.UserSecrets userSecrets, Rollouts.RolloutTurns rollouts, OperatorMetrics metrics, TimeProvider time, ILogger log)
{
    public static readonly ActivitySource Tracing = new("Redoubt.Operator");

    /// <summary>Storage has reported and archived the last commits of a primary that has slept for so long.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(15);

    /// <returns>When to look again though nothing changes; null: only on a change.</returns>
    /// <exception cref="KubeApiException">The caches are behind, or the server failed; try again soon.</exception>
    public async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        // Before the cluster is read, or the caches could catch up in between.
        bool areCachesCurrent = expectations.AreMet(key);
        var cluster = caches.Clusters.Get(key);
        if (cluster is null || options.ExcludeNamespaces.Contains(key.Namespace))
        {
            Forget(key);
            return null;
        }

        if (OperatorClaim.OfAnother(cluster, options.Name, time.GetUtcNow().UtcDateTime) is { } other)
        {
            return await StandAsideAsync(cluster, other, cancel);
        }

        if (!areCachesCurrent)
        {
            // A change in the caches brings the cluster back; this is for the case that none comes.
            return TimeSpan.FromMilliseconds(200);
        }

        if ((cluster.Spec.Storage.Pool ?? cluster.Status?.StoragePool) is not null && !caches.PoolClaims.Synced.IsCompletedSuccessfully)
        {
            // Its copies would look lost.
            await events.RecordAsync(
                cluster, new PlannedEvent(true, "OperatorForbidden", "The operator cannot list PoolClaims: install the CRDs and roles of its chart"), cancel);
            return TimeSpan.FromSeconds(5);
        }

        standing.TryRemove(key, out _);
        using var activity = Tracing.StartActivity("reconcile");
        activity?.SetTag("redoubt.cluster", key.ToString());
        cluster = await records.KeepAsync(cluster, caches.Clusters, key, cancel);
        bool knowsSnapshots = caches.Snapshots.Synced.IsCompletedSuccessfully;
        var pods = caches.Pods.OwnedBy(key);
        var source = VolumeOrigin.Of(cluster) is VolumeOrigin.Snapshot { IsInPlace: false, IsOfBranch: false } from ? caches.Snapshots.Get(new ObjectKey(key.Namespace, from.Name)) : null;
        bool knowsBranches = caches.Branches.Synced.IsCompletedSuccessfully;
        var branch = ObjectCaches.DetachedFrom(cluster) is { } detached ? caches.Branches.Get(detached) : null;
        var snapshot = new ClusterSnapshot
        {
            SourceSnapshot = source,
            SourceCluster = SourceOf(cluster, source, branch),
            SourceBranch = branch,
            KnowsBranches = knowsBranches,
            Branches = caches.BranchAccess.Of(key),
            WithdrawnBranches = caches.BranchAccess.Withdrawn(cluster),
            BranchPeers = caches.BranchAccess.PeersOf(key),
            HadBranches = caches.ServiceAccounts.Get(key with { Name = BranchNames.Shared(key.Name) })?.Metadata.Label(Names.ClusterLabel) == key.Name,
            WasLogicalForUnlistedStreams = !caches.Streams.Synced.IsCompletedSuccessfully
                && caches.ConfigMaps.Get(key with { Name = Names.PostgresConfig(key.Name) })?.Metadata.Annotation(StreamNames.LogicalAnnotation) is not null,
            Streams = caches.Streams.OwnedBy(key),
            Pools = [.. caches.PoolsOf(cluster).Select(caches.Pools.Get).OfType<StoragePool>()],
            NamespaceFacts = caches.FactsAbout(key.Namespace),
            SharedGateways = caches.SharedGateways.Of(cluster),
            HadPool = caches.NetworkPolicies.Get(key with { Name = PoolNames.Routes(key.Name) }) is not null,
            ResolvesPooledCopies = dns.Resolves(cluster),
            HadStreams = caches.NetworkPolicies.Get(key with { Name = StreamNames.Shared(key.Name) }) is not null,
            Snapshots = knowsSnapshots ? [.. caches.Snapshots.OwnedBy(key).Where(s => s.DeletionTimestamp() is null)] : null,
            UnlistedVolumes =
            [
                .. VolumeLedger.Of(key.Name, caches.Claims.OwnedBy(key)).Where(v => v.IsUnlisted(cluster) && v.HasQuorum(cluster))
                    .Select(v => (v.Id, (int?)v.Generation)),
            ],
            AwaitedVolumes = Names.StorageGeneration(cluster) > 1 ? [.. AbsentReaders.In(caches, key.Namespace).Select(r => r.Volume)] : [],
            CopiedByOthers = [.. caches.Clusters.All.Where(c => ObjectCaches.CopiesFrom(c) == key).Select(c => c.Status!.Restore!)],
            Standbys = [.. StandbysOf(cluster)],
            StorageResults = upgrades.Results(key),
            Cluster = cluster,
            Options = options,
            Now = Seconds(time.GetUtcNow().UtcDateTime),
            NewPassword = () => RandomNumberGenerator.GetString("abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789", 32),
            NewAuthority = name => CertificateAuthority.Create(name, time.GetUtcNow(), CertificateAuthority.AuthorityLifetime),
            NewCertificate = (authority, role, volume, gatewayVolume) =>
            {
                using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
                return role == Names.Gateway ? signer.IssueServerOnly(role, volume, time.GetUtcNow(), CertificateAuthority.Lifetime)
                    : signer.Issue(role, volume, serves: role == Names.Storage, time.GetUtcNow(), CertificateAuthority.Lifetime, gatewayVolume);
            },
            NewBranchCertificate = (authority, volume, root) =>
            {
                using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
                return signer.IssueForBranch(Names.Branch, volume, root, time.GetUtcNow(), CertificateAuthority.Lifetime);
            },
            NewServerCertificate = (authority, hosts) =>
            {
                using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
                return signer.IssueForHosts(hosts, time.GetUtcNow(), CertificateAuthority.Lifetime);
            },
            Pods = pods,
            HistoryPods = caches.Pods.OwnedBy(ObjectCaches.HistoryPartsKey(key)),
            Claims = caches.Claims.OwnedBy(key),
            Secrets = caches.Secrets.OwnedBy(key),
            UserSecrets = userSecrets.Track(key, cluster.Spec.PasswordSecrets()),
            Services = caches.Services.OwnedBy(key),
            Volumes = caches.VolumesOf(key),
            Nodes = [.. caches.Nodes.All],
            StorageClasses = [.. caches.StorageClasses.All],
            Reports = monitor.Reports(key),
            Gateways = gateways.Answers(key),
            SlowStorage = monitor.SlowStorage(),
            AcceptedPods = executor.AcceptedPods,
            Turn = rollouts.Ask(cluster.Metadata, cluster.Status?.Rollout),
            Refusals = refusals.Of(key),
            LostPasswords = caches.LostPasswords(key),
        };
        var plan = ClusterPlanner.Plan(snapshot);
        var busy = plan.Status?.Conditions?.Any(c => (c.Type == ConditionTypes.Progressing && c.Status == "True") || (c.Type == ConditionTypes.Degraded && c.Status == "True")) == true;
        var asleep = snapshot.Now - plan.Status?.Sleep?.Since > Settled
            && plan.Status!.Conditions!.All(c => c is not ({ Type: ConditionTypes.Progressing, Status: "True" } or { Type: ConditionTypes.Ready, Status: "False" }));
        bool readsGateways = Planning.Gateways.GatewayUsePlan.IsAskedFor(cluster.Spec);
        var withShared = pods.Concat(caches.SharedGateways.Serving(cluster));
        monitor.Track(
            key, readsGateways ? withShared : pods, busy, asleep, plan.Draining, isPausing: plan.Status?.Upgrade?.Phase == UpgradePhases.Pausing,
            readsGateways);
        gateways.Track(key, plan.WatchesGateways ? withShared : []);
        var done = await executor.DoAsync(
            cluster, [.. plan.Steps, .. ClusterAdoption.Own(snapshot, caches.ConfigMaps.OwnedBy(key))], cancel);
        var refused = refusals.Of(key);
        if (!SameFacts(refused, snapshot.Refusals))
        {
            // What is told must be true after the steps, not before.
            plan = ClusterPlanner.Plan(snapshot with { Refusals = refused });
        }

        plan = caches.Orphans.AddTo(plan, snapshot, caches.Streams.Synced.IsCompletedSuccessfully);
        if (plan.Status is { } status)
        {
            try
            {
                if (await statusWriter.WriteAsync(cluster, status, cancel) is { } version)
                {
                    expectations.Expect(key, () => caches.Clusters.HasSeen(version));
                }
            }
            catch (KubeApiException e) when (Definitions.AreOldBy(e))
            {
                await events.RecordAsync(cluster, Definitions.Old, cancel);
                throw;
            }

            if (status.Phase != cluster.Status?.Phase)
            {
                Log.Phase(log, key.ToString(), status.Phase == status.Message ? status.Phase ?? "" : $"{status.Phase} ({status.Message})");
            }

            // A scratch cluster is not ready for most of its life, and must raise no alert.
            if (ScratchClusterBuilder.SourceOf(cluster) is null)
            {
                Measure(key, status);
                ClusterSeries.Publish(metrics, key, status, pods);
            }
        }

        if (plan.Call is { } call)
        {
            upgrades.Start(key, call);
        }
        else if (cluster.Status?.Upgrade?.BranchVolumeId is null && cluster.Status?.Epoch > 0)
        {
            upgrades.Forget(key);
        }

        foreach (var planned in done.Concat(plan.Events))
        {
            if (planned.Reason == Planning.Imports.ImportPlan.LeftBehind)
            {
                // A namespace that is being deleted takes no event.
                Log.ImportLeftBehind(log, key.ToString(), planned.Message);
            }

            await events.RecordAsync(cluster, planned, cancel);
        }

        if (plan.Steps.OfType<PlanStep.CheckPod>().Any() && !refused.Any(r => r.Subject.IsDryRun))
        {
            return TimeSpan.FromMilliseconds(50); // it would be taken: go on
        }

        return new[] { plan.CheckAgainAfter, refusals.NextTry(key), statusWriter.Owes(key), plan.Status is null ? null : OperatorClaim.Renewal }.Where(t => t is not null).Min();
    }

    /// <summary>The cluster whose snapshot a new one begins with, as it was with that volume when it has another one since.</summary>
    private DatabaseCluster? SourceOf(DatabaseCluster cluster, DatabaseSnapshot? snapshot, DatabaseBranch? branch)
    {
        if ((cluster.Status?.Restore?.Cluster ?? snapshot?.Spec.Cluster ?? branch?.ClusterReference()) is not { } name)
        {
            return null;
        }

        var key = new ObjectKey(cluster.Metadata.NamespaceProperty, name);
        return caches.Clusters.Get(key) is { } source ? VolumeView.WithVolume(source, cluster.Status?.Restore?.VolumeId ?? snapshot?.Status?.VolumeId, caches.Claims.OwnedBy(key), options) : null;
    }

    /// <summary>The names of other namespaces' objects are not for this cluster's users.</summary>
    private IEnumerable<string> StandbysOf(DatabaseCluster cluster) => caches.Clusters.All
        .Where(c => c.Status?.Restore is { Follows: true } followed && followed.VolumeId == cluster.Status?.VolumeId)
        .Select(c => c.Metadata.NamespaceProperty == cluster.Metadata.NamespaceProperty ? c.Metadata.Name : "one in another namespace");

    /// <summary>Another operator looks after the cluster: say so on it, and look again when that operator should have said that it is still there.</summary>
    private async Task<TimeSpan?> StandAsideAsync(DatabaseCluster cluster, OperatorClaim other, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        if (standing.TryAdd(key, other.Operator))
        {
            Forget(key);
            standing[key] = other.Operator;
            Log.StandingAside(log, key.ToString(), other.Operator);
        }
        else
        {
            return Left();
        }

        if (other.Operator != OperatorClaim.Uninstalled)
        {
            await events.RecordAsync(
                cluster,
                new PlannedEvent(
                    true, "TwoOperators",
                    $"Operator {options.Name} watches this namespace too and ignores the cluster, because {other.Operator} manages it: exclude the namespace in one of them "
                    + "(watchNamespace or excludeNamespaces of the chart)"),
                cancel);
        }

        return Left();
        TimeSpan Left() => other.Said + OperatorClaim.Life - time.GetUtcNow().UtcDateTime + TimeSpan.FromSeconds(1);
    }

    private static bool SameFacts(IReadOnlyList<Refusal> a, IReadOnlyList<Refusal> b) =>
        a.Count == b.Count && a.Zip(b).All(p => p.First.Subject == p.Second.Subject && p.First.IsTold == p.Second.IsTold && p.First.Error.Message == p.Second.Error.Message);

    private readonly ConcurrentDictionary<ObjectKey, string> standing = new();

    /// <summary>Drops everything that is remembered about a cluster.</summary>
    private void Forget(ObjectKey key)
    {
        standing.TryRemove(key, out _);
        monitor.Track(key, [], busy: false);
        gateways.Track(key, []);
        upgrades.Forget(key);
        executor.Forget(key);
        statusWriter.Forget(key);
        expectations.Forget(key);
        caches.ForgetSecrets(key);
        userSecrets.Track(key, []);
        caches.Orphans.Forget(key);
        ClusterSeries.Publish(metrics, key, status: null, []);
        metrics.ClusterReady.RemoveLabelled(key.Namespace, key.Name);
        metrics.VolumesCanGrow.RemoveLabelled(key.Namespace, key.Name);
        metrics.Gateways.Set(key, status: null);
        metrics.DataLost.RemoveLabelled(key.Namespace, key.Name);
        metrics.KeptVolumes.RemoveLabelled(key.Namespace, key.Name);
        metrics.DataAtRisk.RemoveLabelled(key.Namespace, key.Name);
        foreach (var state in SegmentStates.All)
        {
            metrics.ClusterSegments.RemoveLabelled(key.Namespace, key.Name, state);
        }
    }

    private void Measure(ObjectKey key, DatabaseClusterStatus status)
    {
        var ready = status.Conditions?.Any(c => c is { Type: ConditionTypes.Ready, Status: "True" }) == true;
        metrics.ClusterReady.WithLabels(key.Namespace, key.Name).Set(ready ? 1 : 0);
        metrics.Gateways.Set(key, status);
        metrics.DataLost.WithLabels(key.Namespace, key.Name).Set(status.Incomplete?.Count(h => h.Lost) ?? 0);
        metrics.KeptVolumes.WithLabels(key.Namespace, key.Name)
            .Set(status.Incomplete?.Any(h => h.Kind == HoldingKinds.Volume) == true ? 1 : 0);
        metrics.DataAtRisk.WithLabels(key.Namespace, key.Name).Set(status.Incomplete?.Any(h => h is { Lost: false, Holders: < 2 }) == true ? 1 : 0);
        if (status.Conditions?.FirstOrDefault(c => c.Type == ConditionTypes.VolumesCanGrow) is { } growth)
        {
            metrics.VolumesCanGrow.WithLabels(key.Namespace, key.Name).Set(growth.Status == "True" ? 1 : 0);
        }
        else
        {
            metrics.VolumesCanGrow.RemoveLabelled(key.Namespace, key.Name);
        }

        foreach (var state in SegmentStates.All)
        {
            metrics.ClusterSegments.WithLabels(key.Namespace, key.Name, state).Set(status.Segments?.Count(s => s.State == state) ?? 0);
        }
    }

    // Times in the API have whole seconds.
    private static DateTime Seconds(DateTime value) => new(value.Ticks - (value.Ticks % TimeSpan.TicksPerSecond), DateTimeKind.Utc);
}
