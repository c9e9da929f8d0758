using Grpc.Core;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Plans;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Upgrades;

/// <summary>A cluster whose plans are carried out in memory. Each round asserts what must hold in every state of an upgrade.</summary>
internal sealed class UpgradeWorld
{
    private readonly ClusterSnapshot _base = Observations.Of("create-minimal");
    private readonly Dictionary<string, CallResult> _results = [];
    private readonly List<IKubernetesObject<V1ObjectMeta>> _objects = [];
    private bool _hasReports = true;
    private int _uids;

    public UpgradeWorld(Action<DatabaseClusterSpec>? arrange = null)
    {
        (Cluster, Now) = (_base.Cluster, _base.Now);
        Cluster.Metadata.Finalizers = [Names.Finalizer];
        Cluster.SetAnnotation(Control.Restores.EarlierArchive.StartOver, "yes");
        (Cluster.Spec.Gateway, Cluster.Spec.Storage.Copies) = (new GatewaySpec(), 1);
        arrange?.Invoke(Cluster.Spec);
        Settle(10);
        Assert.Equal("Ready", Status.Phase);
    }

    public DatabaseCluster Cluster { get; }

    public DatabaseClusterStatus Status => Cluster.Status!;

    public DateTime Now { get; set; }

    public FakeBranchStorage Storage { get; } = new();

    /// <summary>What a job says once storage has its branch.</summary>
    public UpgradeReport Outcome { get; set; } = new() { To = 18, Stage = UpgradeStages.Done, Superuser = "postgres", NextXid = 800 };

    /// <summary>What the disks of each replaced volume say.</summary>
    public Dictionary<string, string> Successors { get; } = [];

    public List<string> Slots { get; } = [];

    /// <summary>Pods that stay pending.</summary>
    public Func<V1Pod, bool> IsStuck { get; set; } = _ => false;

    /// <summary>The node of a pod that is not stuck.</summary>
    public Func<V1Pod, string> Schedule { get; set; } = pod => pod.GetLabel(Names.ZoneLabel) switch { "b" => "w2", "c" => "w3", _ => "w1" };

    /// <summary>Varies what the planner sees.</summary>
    public Func<ClusterSnapshot, ClusterSnapshot> Vary { get; set; } = seen => seen;

    public List<string> Events { get; } = [];

    /// <summary>Every pod that was ever created.</summary>
    public List<V1Pod> Made { get; } = [];

    public List<T> All<T>() => [.. _objects.OfType<T>()];

    public List<V1Pod> Pods(string role) => All<V1Pod>().FindAll(p => p.Role() == role);

    public string[] NamesOf<T>()
        where T : IMetadata<V1ObjectMeta> => [.. All<T>().Select(o => o.Metadata.Name).Order(StringComparer.Ordinal)];

    public static string? Env(V1Pod pod, string name) => pod.Spec.Containers[0].Env.FirstOrDefault(e => e.Name == name)?.Value;

    public V1Condition? Condition(string type) => Status.Conditions!.FirstOrDefault(c => c.Type == type);

    public void Change(Action<DatabaseClusterSpec> change)
    {
        change(Cluster.Spec);
        Cluster.Metadata.Generation++;
    }

    public void Add(IKubernetesObject<V1ObjectMeta> value) => _objects.Add(value);

    public void Remove(Predicate<IKubernetesObject<V1ObjectMeta>> which) => _objects.RemoveAll(which);

    /// <summary>What the controller of snapshots makes of their deletion: a list and the orders on the claims.</summary>
    public void DeleteSnapshots()
    {
        foreach (var claim in All<V1PersistentVolumeClaim>())
        {
            var own = All<DatabaseSnapshot>().Where(s => s.Status!.VolumeId == claim.GetLabel(Names.VolumeLabel))
                .Select(s => new StoredSnapshot(s.Status!.Pin!, s.StoredName(), s.Name(), 0, 0)).ToList();
            claim.SetAnnotation(VolumeLedger.SnapshotsAnnotation, KubernetesJson.Serialize(own));
            own.ForEach(s => claim.SetAnnotation(VolumeLedger.SnapshotOrder + s.Pin, VolumeLedger.Yes));
        }

        Remove(o => o is DatabaseSnapshot);
    }

    /// <summary>Backs etcd up.</summary>
    /// <returns>Restores it, under an operator that has not heard from any pod yet.</returns>
    public Action BackUp()
    {
        var cluster = Copy(Cluster);
        List<IKubernetesObject<V1ObjectMeta>> objects =
        [
            .. Copy(All<V1Pod>()), .. Copy(All<V1PersistentVolumeClaim>()), .. Copy(All<V1Secret>()), .. Copy(All<DatabaseSnapshot>()),
        ];
        return () =>
        {
            (Cluster.Spec, Cluster.Status, _hasReports) = (cluster.Spec, cluster.Status, false);
            _results.Clear();
            _objects.Clear();
            _objects.AddRange(objects);
        };
    }

    public void Settle(int rounds = 50)
    {
        for (int i = 0; i < rounds; i++)
        {
            Round();
        }
    }

    public void RunUntil(Func<bool> holds)
    {
        for (int i = 0; !holds(); i++)
        {
            Assert.True(i < 80, KubernetesJson.Serialize(Status));
            Round();
        }
    }

    public void RunTo(string phase) => RunUntil(() => Cluster.Status?.Upgrade?.Phase == phase);

    public ClusterSnapshot Observe() => Vary(_base with
    {
        Cluster = Copy(Cluster),
        Now = Now,
        Pods = All<V1Pod>(),
        Claims = All<V1PersistentVolumeClaim>(),
        Secrets = All<V1Secret>(),
        Snapshots = All<DatabaseSnapshot>(),
        StorageResults = _results.ToDictionary(),
        Reports = All<V1Pod>().Where(p => _hasReports && p.IsReady() && p.Role() != Names.Reserve).ToDictionary(p => p.Name(), Report),
    });

    /// <param name="writes">The operator is killed after so many of the plan's writes, and forgets all; null: it is not.</param>
    /// <returns>How many writes the plan has.</returns>
    public int Round(int? writes = null)
    {
        var plan = ClusterPlanner.Plan(Observe());
        List<Action> all = [.. plan.Steps.Select(EffectOf).OfType<Action>()];
        all.Add(() =>
        {
            Cluster.Status = plan.Status is null ? Cluster.Status : Copy(plan.Status);
            Events.AddRange(plan.Events.Select(e => e.Reason));
        });
        if (plan.Call is { } call)
        {
            all.Add(() => Call(call));
        }

        _objects.RemoveAll(o => o.Metadata.DeletionTimestamp is not null && o is not V1Pod);
        var stopping = All<V1Pod>().FindAll(p => p.IsTerminating());
        all.Take(writes ?? all.Count).ToList().ForEach(write => write());
        if (!(_hasReports = writes is null))
        {
            _results.Clear();
        }

        _objects.RemoveAll(o => o is V1Pod pod && stopping.Contains(pod));
        Advance();
        return all.Count;
    }

    private static T Copy<T>(T value) => KubernetesJson.Deserialize<T>(KubernetesJson.Serialize(value));

    private IKubernetesObject<V1ObjectMeta>? Find(Type type, string name) => _objects.Find(o => o.GetType() == type && o.Name() == name);

    private Action? EffectOf(PlanStep step) => step switch
    {
        PlanStep.Create create => () => Put(create.Object),
        PlanStep.Apply { Object: V1PersistentVolumeClaim or V1Secret or V1ConfigMap } apply when IsNew(apply.Object) =>
            () => Put(apply.Object),
        PlanStep.AnnotatePod mark =>
            () => mark.Annotations.ToList().ForEach(a => Find(typeof(V1Pod), mark.Key.Name)!.SetAnnotation(a.Key, a.Value)),
        PlanStep.MarkPod mark when mark.Labels.ContainsKey(Names.RoleLabel) => () => Mark(mark),
        PlanStep.Annotate mark when mark.Type.Kind == V1PersistentVolumeClaim.KubeKind => () => mark.Annotations.ToList()
            .ForEach(a => Find(typeof(V1PersistentVolumeClaim), mark.Key.Name)?.SetAnnotation(a.Key, a.Value)),
        PlanStep.Delete { Uid: { } uid } => () => _objects.Find(o => o.Uid() == uid)?.Metadata.DeletionTimestamp ??= Now,
        _ => null,
    };

    private void Mark(PlanStep.MarkPod mark)
    {
        var pod = Find(typeof(V1Pod), mark.Key.Name)!;
        mark.Labels.ToList().ForEach(label => pod.SetLabel(label.Key, label.Value));
        mark.Annotations.ToList().ForEach(annotation => pod.SetAnnotation(annotation.Key, annotation.Value));
    }

    private bool IsNew(IKubernetesObject<V1ObjectMeta> value)
    {
        // An apply keeps the annotations that a patch has set on a claim.
        foreach (var (key, text) in (Find(value.GetType(), value.Name()) as V1PersistentVolumeClaim)?.Annotations()?.AsEnumerable() ?? [])
        {
            if (key != Names.RestoreAnnotation)
            {
                value.SetAnnotation(key, value.GetAnnotation(key) ?? text);
            }
        }

        static string Essence(IKubernetesObject<V1ObjectMeta>? o) =>
            KubernetesJson.Serialize(new object?[] { o?.Labels(), o?.Annotations(), (o as V1ConfigMap)?.Data, (o as V1Secret)?.Data });
        return Essence(value) != Essence(Find(value.GetType(), value.Name()));
    }

    private void Put(IKubernetesObject<V1ObjectMeta> value)
    {
        var old = Find(value.GetType(), value.Name());
        (value.Metadata.Uid, value.Metadata.CreationTimestamp) = (old?.Uid() ?? $"uid-{_uids++}", Now);
        _objects.Remove(old!);
        _objects.Add(value);
        if (value is V1Pod pod)
        {
            Assert.Null(old);
            Made.Add(pod);
            CheckVersion(pod);
            if (pod.Role() == Names.Compute && Cluster.Status?.Restore?.RootVolumeId is { } replaced)
            {
                Assert.Equal(Status.VolumeId, Successors.GetValueOrDefault(replaced));
            }
        }
    }

    /// <summary>No process opens a volume with another version or image than that volume's.</summary>
    private void CheckVersion(V1Pod pod)
    {
        if (pod.Role() is Names.Compute or Names.Replica or Names.Storage)
        {
            var claim = All<V1PersistentVolumeClaim>().OrderBy(c => c.Name() != pod.Name())
                .First(c => c.GetLabel(Names.VolumeLabel) == Env(pod, Variables.Volume));
            Assert.Null(claim.GetLabel(Names.ReservedLabel));
            Assert.Equal($"{ClaimBuilder.VersionOf(claim)}", Env(pod, Variables.PgVersion));
            Assert.EndsWith(pod.IsCompute() ? Env(pod, Variables.PgVersion) : "", pod.Spec.Containers[0].Image);
        }
    }

    private void Call(UpgradeCall call)
    {
        // The branch that becomes the cluster starts after the old version's last commit.
        if (call.Call is StorageCall.Create { Request: var request } && Status.Upgrade!.Phase == UpgradePhases.Pausing)
        {
            Assert.Empty(Pods(Names.Compute).Concat(Pods(Names.Replica)));
            Assert.Equal(Names.StoredSnapshot(All<DatabaseSnapshot>().Single(s => s.Name() == Status.Upgrade.Snapshot)), request.Snapshot);
        }

        if (call.Call is StorageCall.Delete delete && Status.Restore?.VolumeId == delete.Volume)
        {
            Assert.True(Status.Restore.Copied);
            Assert.Equal(Status.Restore.RootVolumeId, call.Host.Status!.VolumeId);
        }

        try
        {
            _results[call.Call.Subject] = Storage.CallAsync(call.Host, call.Call, CancellationToken.None).Result;
            if (call.Call is StorageCall.Supersede supersede)
            {
                Successors[call.Host.Status!.VolumeId!] = supersede.Successor;
            }
        }
        catch (RpcException e)
        {
            _results[call.Call.Subject] = CallResult.Of(call.Call, e);
        }
    }

    private void Advance()
    {
        Now = Now.AddSeconds(1);
        foreach (var pod in All<V1Pod>().Where(p => p.Status?.Phase is null && !IsStuck(p)))
        {
            pod.Spec.NodeName = Schedule(pod);
            pod.Status = new V1PodStatus { Phase = "Running", Conditions = [new V1PodCondition { Type = "Ready", Status = "True" }] };
        }

        All<V1PersistentVolumeClaim>().ForEach(claim => claim.Status = new V1PersistentVolumeClaimStatus { Phase = "Bound" });
        foreach (var snapshot in All<DatabaseSnapshot>().Where(s => s.Status is null))
        {
            snapshot.Status = SnapshotPhases.Taken(snapshot, new Snapshot { Id = "kept", Lsn = 0x2000000 }, Status.VolumeId!, Now);
        }
    }

    private PodReport Report(V1Pod pod) => pod.Role() switch
    {
        Names.Storage => new(StorageReportOf(Env(pod, Variables.Volume)!), null, null),
        Names.Upgrade => new(null, new() { Upgrade = HasBranch(pod) ? Outcome : new() { Stage = UpgradeStages.Waiting } }, null),
        Names.Gateway => new(null, null, null),
        Names.Compute => new(null, new() { Role = "primary", State = "ready", Epoch = 1, Slots = Slots, CharIsSigned = false }, null),
        _ => new(null, new() { Role = "replica", State = "ready", LagMs = 1, LagBytes = 0 }, null),
    };

    private StorageReport StorageReportOf(string volume) => new()
    {
        State = "ready",
        Segments = [new() { Epoch = 1, State = SegmentStates.Complete }],
        Holdings =
        [
            .. All<DatabaseSnapshot>().Select(snapshot => snapshot.Status).Where(status => status?.VolumeId == volume)
                .Select(status => new HoldingReport(HoldingKinds.Snapshot, status!.Pin!, "", status.Lsn!)),
        ],
        Successor = Successors.GetValueOrDefault(volume),
    };

    private bool HasBranch(V1Pod job) => Storage.Stored.Values.Any(b => b.Volume == Env(job, Variables.Volume));
}
