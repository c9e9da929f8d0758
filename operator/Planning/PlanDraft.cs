using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;

namespace Redoubt.Operator.Planning;

/// <summary>A plan while it is being made: the observation sorted by what it is about, and the steps so far.</summary>
public sealed class PlanDraft
{
    private readonly HashSet<string> nodeNames;
    private readonly Dictionary<string, V1Node> nodes;

    public PlanDraft(ClusterSnapshot snapshot)
    {
        Snapshot = snapshot;
        Shape = VolumeShape.ForCopies(Spec.Storage.Copies) with { Groups = Spec.Storage.Groups };
        nodes = snapshot.Nodes.ToDictionary(n => n.Metadata.Name);
        nodeNames = [.. nodes.Keys];

        Disks = CopyDisks.Of(Name, StorageGeneration, Shape.Copies, snapshot.Claims, snapshot.Pods, OldStatus.Segments?.Select(s => s.Name));
        var beside = Disks.SelectMany(copy => copy.Leaving.Append(copy.Successor)).ToHashSet();
        var claims = snapshot.Claims.Where(c => IsHere(c.Name()) && !beside.Contains(c.Name())).ToDictionary(c => c.Name());
        Claims = [.. claims.Values];
        var pods = snapshot.Pods.Where(p => p.IsStorage() && IsHere(p.Metadata.Name)).ToDictionary(p => p.Metadata.Name);
        var placed = new Dictionary<int, string?>();
        for (var i = 0; i < Shape.Copies; i++)
        {
            if (claims.TryGetValue(Disks[i].Holder, out var claim))
            {
                placed[i] = claim.Metadata.Label(Names.ZoneLabel);
            }
        }

        Tenancy = new(this);
        KnownZones = Tenancy.Zones ?? Zones.Known(Spec, snapshot.Nodes);
        var zones = Zones.Assign(Shape.Copies, placed, KnownZones);
        var lagging = snapshot.Pods.Where(p => p.Role() == Names.Compute).Select(p => snapshot.Reports.GetValueOrDefault(p.Metadata.Name))
            .OfType<PodReport>().SelectMany(r => r.Lagging()).ToLookup(l => l.Name, l => l.Group);
        Copies =
        [
            .. Enumerable.Range(0, Shape.Copies).Select(i =>
            {
                var name = Disks[i].Holder;
                return new CopyState(i, name, zones[i], claims.GetValueOrDefault(name), pods.GetValueOrDefault(name), snapshot.Reports.GetValueOrDefault(name), lagging[$"storage-{i}"].ToHashSet())
                {
                    IsReady = pods.TryGetValue(name, out var pod) && this.IsUp(pod),
                };
            }),
        ];
        ComputePods =
        [
            .. snapshot.Pods.Where(p => p.Role() == Names.Compute).OrderBy(p => Names.Turn(Name, p)).ThenBy(p => p.Metadata.Name, StringComparer.Ordinal),
        ];
        Replicas = [.. snapshot.Pods.Where(p => p.Role() == Names.Replica).OrderBy(p => Names.ComputeGeneration(Name, p.Metadata.Name))];
        Gateways = [.. snapshot.Pods.Where(p => p.Role() == Names.Gateway)];

        LastGoodComputeImages = ComputeImages.LastGood(OldStatus);

        // A volume that exists knows its id; so a cluster that takes up retained volumes goes on with theirs.
        VolumeId = Cluster.Status?.VolumeId
            ?? claims.Values.Select(c => c.Metadata.Label(Names.VolumeLabel)).FirstOrDefault(v => v is not null)
            ?? Cluster.Metadata.Uid;

        // A follower that an earlier release made has not run any subscription yet.
        CopyId = OldStatus.CopyId ?? (IsFollowing ? VolumeId : null);
        Upgrade = OldStatus.Upgrade;
        Peer = OldStatus.Peer;

        // Here, because the first plan may end early: a request in the manifest of a cluster without a status is not for this volume.
        RestoredTo = OldStatus.VolumeId is null ? Spec.RestoreTo?.Id : null;
    }

    public ClusterSnapshot Snapshot { get; }
    public DatabaseCluster Cluster => Snapshot.Cluster;
    public DatabaseClusterSpec Spec => Cluster.Spec;
    public DatabaseClusterStatus OldStatus => Cluster.Status ?? new DatabaseClusterStatus();
    public string Name => Cluster.Metadata.Name;

    /// <summary>Whether the cluster has branches, or has had any.</summary>
    public bool HostsBranches => Snapshot.HadBranches || Snapshot.Branches.Count > 0;

    public int StorageGeneration => Names.StorageGeneration(Cluster);

    /// <summary>The claims of the volume that the cluster has now, without those that a copy moves to or has left.</summary>
    public IReadOnlyList<V1PersistentVolumeClaim> Claims { get; }

    /// <summary>Claims that this object has made for the volume of a major upgrade which has not switched.</summary>
    public IEnumerable<V1PersistentVolumeClaim> ReservedClaims => Snapshot.Claims
        .Where(c => c.Metadata.Label(Names.ReservedLabel) is not null && Names.StorageGeneration(Name, c.Metadata.Name) > StorageGeneration)
        .Where(c => c.Metadata.Label(Names.VolumeLabel) == VolumeChange.NextVolumeId(this));

    /// <summary>Storage pods of volumes that the cluster had before.</summary>
    public IEnumerable<V1Pod> OtherStoragePods => Snapshot.Pods.Where(p => p.IsStorage() && !IsHere(p.Metadata.Name));
    public VolumeShape Shape { get; }

    /// <summary>What the current volume begins with.</summary>
    public VolumeOrigin Origin => VolumeOrigin.Of(Cluster);
    public int Groups => Spec.Storage.Groups;
    public string VolumeId { get; }

    /// <summary>The volume whose identity the gateways have.</summary>
    public string GatewayVolumeId => OldStatus.GatewayVolume?.VolumeId ?? VolumeId;
    public IReadOnlyList<string> KnownZones { get; }
    public IReadOnlyList<CopyState> Copies { get; }

    /// <summary>By copy.</summary>
    internal IReadOnlyList<CopyDisks> Disks { get; }

    internal TenantPlan Tenancy { get; }

    internal GatewaySharing Sharing => field ??= new(this);

    internal Rollouts.RolloutGate Rollout => field ??= new(Snapshot.Hold);

    internal MovePlan Moves => field ??= new(this);

    /// <summary>This is the view of a volume that the cluster has left.</summary>
    internal bool IsKept { get; init; }

    /// <summary>Such a view of each kept volume, for questions. Their steps are not carried out.</summary>
    internal IReadOnlyList<PlanDraft> KeptVolumes => field ??= IsKept ? [] :
    [
        .. KeptClaims.Volumes(this)
            .Select(v => new PlanDraft(Snapshot with { Cluster = VolumeView.Earlier(Snapshot, v.Id, v.Generation) }) { IsKept = true }),
    ];

    internal NodeDrains Drains => field ??= new(Snapshot);

    /// <summary>Set by <see cref="StandInPlan"/>: replicas beyond those of the spec, of which one is to become the primary.</summary>
    public int StandIns { get; set; }

    /// <summary>What the copies hold.</summary>
    internal Orchestration.Storage.Inventory Inventory => field ??= new(
        [.. Copies.Select(c => new Orchestration.Storage.InventoryCopy(c.Name, ZoneOf(c), c.Answers ? c.Report!.Storage : null))], Shape.WriteQuorum);

    /// <summary>Pods of the primary and of those before it, oldest first.</summary>
    public IReadOnlyList<V1Pod> ComputePods { get; }

    /// <summary>All pods of replicas, oldest first.</summary>
    public IReadOnlyList<V1Pod> Replicas { get; }

    /// <summary>All pods of its own gateways.</summary>
    public IReadOnlyList<V1Pod> Gateways { get; }

    public string StorageImage => Snapshot.Hold?.StorageImage ?? Spec.Images.Storage ?? Snapshot.Options.StorageImage;

    /// <summary>What the compute pod shall be made from in the end.</summary>
    public ComputeImages ComputeImages => ComputeImages.Wanted(Spec, Snapshot.Options);

    /// <summary>What the newest one is made from, by the old status.</summary>
    public ComputeImages? OldComputeImages => ComputeImages.Newest(OldStatus);

    /// <summary>Whether the volume was ever opened by a writer.</summary>
    public bool WasOpened => OldStatus.Epoch is > 0;

    /// <summary>A compute has been ready on this volume. Opening is not enough: it comes before the import of a new database.</summary>
    public bool HasHadDatabase => HadDatabase(OldStatus);

    /// <summary>An earlier object of this name has made the volume.</summary>
    public bool IsAdopted => VolumeId != VolumeChange.VolumeIdOf(this, StorageGeneration);

    /// <summary>The cluster is still being created: its compute opens the volume before it runs initdb, and its pod is ready before its report says so.</summary>
    public bool IsFirstStart => OldStatus.Conditions?.FirstOrDefault(c => c.Type == ConditionTypes.Ready) is { Status: "False", Reason: var reason }
        && (reason == "Creating" || (!HasHadDatabase && reason != "Recovering"));

    /// <inheritdoc cref="HasHadDatabase"/>
    public static bool HadDatabase(DatabaseClusterStatus? status) => status is { Epoch: > 0, LastGoodComputeImage: not null };

    public List<PlanStep> Steps { get; } = [];
    public List<PlannedEvent> Events { get; } = [];
    public List<Problem> Problems { get; } = [];

    /// <summary>Filled in by <see cref="KeptVolumePlan"/>: the kept volumes' part of <c>status.incomplete</c>.</summary>
    public List<HoldingStatus> KeptIncomplete { get; } = [];

    /// <summary>What the operator is doing now, in words, most important first.</summary>
    public List<string> Activities { get; } = [];

    /// <summary>The one of <see cref="Activities"/> that tells how far an upgrade of storage or of PostgreSQL is.</summary>
    public string? UpgradeActivity { get; set; }

    /// <summary>A copy is kept from a restart until the others have all branches.</summary>
    public bool AwaitsBranches { get; set; }

    /// <summary>How many storage pods are up to date; null: all are.</summary>
    public int? UpgradedCopies { get; set; }

    /// <summary>The last failure of a search in an archive that is still being retried.</summary>
    public Problem? FailedSearch { get; set; }
    public TimeSpan? CheckAgainAfter { get; private set; }

    /// <summary>Filled in by <see cref="ParametersPlan"/>: hashes of the ConfigMap and of the parameters file in it.</summary>
    public string ConfigHash { get; set; } = "";
    public string ParametersFileHash { get; set; } = "";

    /// <summary>Filled in by <see cref="TlsPlan"/>: by what clients can verify PostgreSQL's certificate, PEM.</summary>
    public string Authorities { get; set; } = "";

    /// <summary>Filled in by <see cref="TlsPlan"/>: Secret with the certificate that clients are shown; null: the cluster's own.</summary>
    public string? ServerCertificate { get; set; }

    /// <summary>Filled in by <see cref="SecretsPlan"/>: hash of the passwords in the Secrets; null while that is not known.</summary>
    public string? SecretsHash { get; set; }

    /// <summary>Filled in by <see cref="RestorePlan"/>.</summary>
    public RestoreStatus? Restore { get; set; }

    /// <summary>Filled in by <see cref="InPlacePlan"/>: to where the cluster is about to go back, and the last request that was dealt with.</summary>
    public RestoreStatus? Restoring { get; set; }
    public string? RestoredTo { get; set; }

    /// <summary>Changed by the plan of a major upgrade, which also says whether it waits for the primary's report.</summary>
    public UpgradeStatus? Upgrade { get; set; }
    public bool UpgradeNeedsPrimary { get; set; }

    /// <inheritdoc cref="ClusterPlan.Call"/>
    public UpgradeCall? Call { get; private set; }

    internal Imports.ImportPlan Import => field ??= Imports.ImportPlan.Of(this);

    /// <summary>Identifies a cluster that is a copy of another one; null: it is none.</summary>
    public string? CopyId { get; set; }

    /// <summary>Filled in by <see cref="ComputePlan"/>.</summary>
    public string? Primary { get; set; }
    public long ComputeGeneration { get; set; }
    public ComputeImages? ChosenComputeImages { get; set; }

    /// <summary>Filled in by <see cref="ComputePlan"/>: what the next compute pod would be, and whether pods that are not like it may make way for it.</summary>
    public V1Pod? NextCompute { get; set; }
    public bool ComputeMayRoll { get; set; }

    /// <summary>Filled in by <see cref="ComputePlan"/>: parameters of the primary that wait for a restart; null when there are none.</summary>
    public IReadOnlyList<string>? RestartFor { get; set; }

    /// <summary>Filled in by the plans of the gateways and of sleep; null where those have not run.</summary>
    public int? OutdatedGateways { get; set; }
    public SleepStatus? Sleep { get; set; }

    /// <summary>Filled in by <see cref="PointInTimePlan"/>; null where that has not run.</summary>
    public IList<PointInTimeReplicaStatus>? PointInTimeReplicas { get; set; }

    /// <summary>Filled in by <see cref="PausePlan"/>: what is left to do; null: nothing.</summary>
    internal Health.Shortfall? HeldByPause { get; set; }

    /// <inheritdoc cref="ClusterPlan.Draining"/>
    public string? Draining { get; set; }

    /// <inheritdoc cref="ClusterPlan.WatchesGateways"/>
    public bool WatchesGateways { get; set; }

    /// <summary>Whether the cluster follows an archive: then its first pod does, and there is no primary.</summary>
    public bool IsFollowing => OldStatus.IsStandby() == true;

    /// <summary>What the first pod has reported last.</summary>
    public Control.Peers.PeerStatus? Peer { get; set; }

    /// <summary>Whether the primary's pod is, or is about to be, a replica that becomes it.</summary>
    public bool IsPromoting => Primary is not null && !IsFollowing
        && (Replicas.Any(r => r.Metadata.Name == Primary) || Snapshot.Reports.GetValueOrDefault(Primary)?.Compute?.Role == ProcessRoles.Replica);

    /// <summary>Changed by <see cref="ImageFallback"/>: what last served, and the image that the spec names and that is of no use.</summary>
    public ComputeImages? LastGoodComputeImages { get; set; }
    public string? FailedComputeImage { get; set; }

    /// <summary>Filled in by <see cref="StoragePlan"/>: whether every storage pod is what the spec asks for.</summary>
    public bool StorageIsCurrent { get; set; }

    /// <summary>The same, whichever release the cluster's pool runs.</summary>
    public bool CopiesAreCurrent { get; set; }

    /// <summary>Filled in by <see cref="StorageRollPlan"/>: <see cref="StorageImage"/>; null where that has not run.</summary>
    public string? PlannedStorageImage { get; set; }

    /// <summary>Filled in by <see cref="StoragePlan"/>; null where that has not run, and without <c>spec.storage.autoGrow</c>.</summary>
    internal Resizing.VolumeGrowthPlan? Growth { get; set; }

    /// <summary>Filled in by <see cref="ComputePlan"/>: names of the pods that get the spec's CPU in place, and so are not replaced.</summary>
    public HashSet<string> Resized { get; } = [];

    /// <summary>Set by <see cref="StoragePlan"/>: whether a copy is taken away together with its volume in this plan. No other goes then.</summary>
    public bool CopyGoes { get; set; }

    /// <summary>Groups with fewer segments that take log than a write quorum, with their number.</summary>
    public IEnumerable<(int Group, int Count)> GroupsWithoutWriteQuorum() =>
        Enumerable.Range(0, Groups).Select(g => (Group: g, Count: Copies.Count(c => c.TakesLog(g, !WasOpened) || Remembered(c, g) is SegmentStates.Complete or SegmentStates.Behind))).Where(g => g.Count < Shape.WriteQuorum);

    /// <summary>
    /// The state of a segment in the old status, while its ready pod has not been asked yet: an operator that has just started
    /// must not tell that everything is broken. Never used to decide about taking a pod away.
    /// </summary>
    public string? Remembered(CopyState copy, int group) => copy is { Pod: { } pod, Report: null } && (copy.IsReady || this.IsInDoubt(pod))
        ? OldStatus.Segments?.FirstOrDefault(s => s.Name == copy.Name && s.Group == group)?.State : null;

    public ObjectKey Key(string name) => new(Cluster.Metadata.NamespaceProperty, name);

    /// <summary>What a suggested command needs so that it means no cluster of another namespace.</summary>
    public string Place => $"-n {Cluster.Metadata.NamespaceProperty}";

    /// <summary>A Secret that has the cluster's labels; null if there is none of that name.</summary>
    public V1Secret? Secret(string name) => Snapshot.Secrets.FirstOrDefault(s => s.Metadata.Name == name);

    public void Apply(IKubernetesObject<V1ObjectMeta> value, bool optional = false)
    {
        Access.InheritedMetadataPlan.Put(Spec, value);
        Steps.Add(new PlanStep.Apply(value, optional) { Read = value is V1Secret ? Secret(value.Metadata.Name)?.Metadata : null });
        foreach (var mirror in value is V1Service service ? Access.ExtraServicesPlan.MirrorsOf(this, service) : [])
        {
            Apply(mirror);
        }
    }

    /// <param name="value">The object.</param>
    /// <param name="why">The reason in words for the log.</param>
    /// <param name="told">Events to record once it is made.</param>
    public void Create(IKubernetesObject<V1ObjectMeta> value, string why, params PlannedEvent[] told)
    {
        if (value is V1Pod pod)
        {
            Builders.UnhashedParts.AddTo(pod, Cluster, Snapshot.Options, Snapshot.Refusals);
            ArchitecturePlan.Pin(pod, pod.IsCompute() ? ArchitecturePlan.Needed(this) : null);
        }

        Access.InheritedMetadataPlan.Put(Spec, value);
        Steps.Add(new PlanStep.Create(value, why) { Told = told });
    }

    /// <summary>Deletes this very pod unless that is under way.</summary>
    public void DeletePod(V1Pod pod, string why, params PlannedEvent[] told)
    {
        if (!pod.IsTerminating())
        {
            Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Metadata.Uid, null, why) { Told = told });
        }
    }

    /// <summary>Asks for a call to storage, unless that has succeeded.</summary>
    /// <returns>How it last ended; null: it was not made.</returns>
    public CallResult? Ask(StorageCall call, DatabaseCluster host)
    {
        var result = Snapshot.StorageResults.GetValueOrDefault(call.Subject);
        Call = result is { Error: null } ? Call : new UpgradeCall(host, call);
        return result;
    }

    public void Event(string reason, string message, bool warning = false) => Events.Add(new PlannedEvent(warning, reason, message));

    /// <summary>Plans again after a while, the shortest of all wishes.</summary>
    public void CheckAgain(TimeSpan after)
    {
        if (CheckAgainAfter is null || after < CheckAgainAfter)
        {
            CheckAgainAfter = after < TimeSpan.FromMilliseconds(50) ? TimeSpan.FromMilliseconds(50) : after;
        }
    }

    /// <summary>Whether any of a wait is left, and if so plans again at its end. Null: there is nothing to wait for.</summary>
    public bool Waits(TimeSpan? left)
    {
        if (left is not { Ticks: > 0 } rest)
        {
            return false;
        }

        CheckAgain(rest);
        return true;
    }

    /// <summary>What Kubernetes has against the node of a pod, which may serve all the same; null when nothing, or when nodes cannot be seen.</summary>
    public string? NodeTrouble(V1Pod pod)
    {
        if (pod.Spec?.NodeName is not { Length: > 0 } name || nodeNames.Count == 0)
        {
            return null;
        }

        if (nodes.TryGetValue(name, out var node))
        {
            return node.IsReady() ? null : $"node {name} is not ready";
        }

        // A node that joined a moment ago may not have been seen yet.
        return Snapshot.Now - (pod.Metadata.CreationTimestamp ?? Snapshot.Now) > TimeSpan.FromSeconds(10) ? $"node {name} is gone" : null;
    }

    /// <summary>The zone that a copy is in: that of its node, else the one that its volume is for.</summary>
    public string? ZoneOf(CopyState copy) =>
        copy.Pod?.Spec?.NodeName is { Length: > 0 } name && nodes.GetValueOrDefault(name)?.Metadata.Label(Spec.Storage.TopologyKey) is { Length: > 0 } zone ? zone : copy.Zone;

    /// <summary>Whether a pod could run in the place of one that serves, and the server would take it; asks it when that is not known.</summary>
    public bool WouldBeTaken(V1Pod pod, V1Pod instead)
    {
        if (pod is TenantPod)
        {
            return instead is not TenantPod tenant || Tenancy.WouldRestart(tenant);
        }

        if ((ArchitecturePlan.Against(this, pod) ?? FitPlan.Against(this, pod)) is { } fault)
        {
            Problems.Add(new Problem("Unfit", $"The changed spec is not rolled out to the {pod.Role()} pod{(pod.Role() == Names.Storage ? "s" : "")}, because {fault}")
            {
                IsTransient = StandInPlan.MayGetNode(this),
            });
            return false;
        }

        if (Snapshot.AcceptedPods?.Contains(pod.Metadata.Annotation(Names.SpecHashAnnotation) ?? "") != false)
        {
            return true;
        }

        Steps.Add(new PlanStep.CheckPod(pod, instead));
        return false;
    }

    /// <summary>Whether the server refused to make pods of a role when it was last asked.</summary>
    public bool IsRefused(string role) => Snapshot.Refusals.Any(r => r.Subject == StepSubject.PodsOf(role));

    /// <summary>Whether the server refused to delete a pod when it was last asked.</summary>
    public bool IsDeletionRefused(V1Pod pod) => Snapshot.Refusals.Any(r => r.Subject == StepSubject.DeletionOf(ResourceType.Pods, pod.Metadata.Name));

    public bool NodeIsGone(V1Pod pod) => pod.Spec?.NodeName is { Length: > 0 } name && NodeTrouble(pod) is not null && !nodes.ContainsKey(name);

    private bool IsHere(string name) => Names.StorageGeneration(Name, name) == StorageGeneration;

    /// <summary>The same for a compute pod. One that an operator without gateways has made would never find them.</summary>
    public bool IsCurrentCompute(V1Pod pod, V1Pod wanted) => (IsCurrent(pod, wanted) || Resized.Contains(pod.Metadata.Name))
        && Import.Fits(pod) && PeerPlan.Fits(this, pod)
        && (Spec.GatewayInForce() is null || pod.Spec.Containers.Any(c => c.Env?.Any(e => e.Name == Variables.GatewayFile) == true));

    /// <summary>Whether a pod is what the builder would make today.</summary>
    public static bool IsCurrent(V1Pod pod, V1Pod wanted) =>
        pod.Metadata.Annotation(Names.SpecHashAnnotation) == wanted.Metadata.Annotation(Names.SpecHashAnnotation);
}
