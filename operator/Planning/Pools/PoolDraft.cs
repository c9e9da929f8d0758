using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>The plan of a pool while it is being made: the observed state by node, and the steps and orders so far.</summary>
internal sealed class PoolDraft
{
    private readonly Dictionary<string, PoolNode> _nodes;
    private readonly Dictionary<ObjectKey, PoolClaim> _claims;

    public PoolDraft(PoolView view)
    {
        (View, Builder) = (view, new NodeBuilder(view.Pool, view.Options, view.Hold?.StorageImage));
        Rollout = new RolloutGate(view.Hold);
        Admission = new ClaimAdmission(view);
        _claims = view.Claims.Where(Admission.Counts).ToDictionary(ObjectKey.Of);
        ClaimsOn = _claims.Values.ToLookup(claim => claim.Spec.Node!);
        var inside = _claims.Values.Select(claim => (claim.Cluster(), claim.Volume())).ToHashSet();
        Volumes = [.. view.Volumes.Where(volume => inside.Contains((ObjectKey.Of(volume.Cluster), volume.Id)))];
        IsEnding = Pool.DeletionTimestamp() is not null && ClaimsOn.Count == 0 && view.Answers.Values.All(one => one.Tenants.Count == 0);
        IsCutOff = Pool.DeletionTimestamp() is not null && view.Disks.Count > 0 && _claims.Keys.Except(view.Released).Any()
            && view.Disks.All(disk => disk.DeletionTimestamp() is not null) && !view.Pods.Any(pod => pod.IsLiving());
        Nodes = new NodeSet(view).Read(IsEnding, mayAdd: !IsEnding && !IsCutOff);
        _nodes = Nodes.ToDictionary(node => node.Name);
        Members = [.. Nodes.Where(node => node is { LeavesBecause: null, Answer: not null }).Select(node => node.Member())];
    }

    public PoolView View { get; }
    public StoragePool Pool => View.Pool;
    public NodeBuilder Builder { get; }
    public RolloutGate Rollout { get; }

    /// <summary>The pool is deleted and holds nothing. Until then a deleted pool serves and repairs as before.</summary>
    public bool IsEnding { get; }

    /// <summary>The pool is deleted with its pods and disks, as by its namespace, and is still needed. No node can start.</summary>
    public bool IsCutOff { get; }

    public List<PoolNode> Nodes { get; }

    /// <summary>The nodes that may get copies.</summary>
    public List<PoolMember> Members { get; }

    public ClaimAdmission Admission { get; }

    public NamespaceLedger Ledger => field ??= new(this);

    /// <summary>Bytes that the <see cref="Members"/> can still promise as quotas; filled in by <see cref="ClaimPlan"/>.</summary>
    public decimal Unpromised { get; set; }

    /// <summary>By node, the claims that have or will have a copy here (see <see cref="ClaimAdmission.Counts"/>).</summary>
    public ILookup<string, PoolClaim> ClaimsOn { get; }

    /// <summary>The volumes of the claims in <see cref="ClaimsOn"/>.</summary>
    public List<PoolVolume> Volumes { get; }

    public List<PlanStep> Steps { get; } = [];
    public List<NodeOrder> Orders { get; } = [];
    public Dictionary<PoolClaim, PoolClaimStatus> ClaimStatuses { get; } = [];
    public List<UnclaimedCopy> Unclaimed { get; } = [];
    public List<Problem> Problems { get; } = [];
    public List<string> Activities { get; } = [];

    /// <summary>To record once the status is written.</summary>
    public List<PlannedEvent> Events { get; } = [];

    /// <summary>The numbers of shared gateways; null while no cluster shares them.</summary>
    public (int Ready, int Outdated)? Gateways { get; set; }

    /// <summary>The status to write, or null if the pool is about to vanish.</summary>
    public StoragePoolStatus? Status { get; set; }

    /// <summary>Removes the pool's finalizer. The patch names the resource version, so it cannot drop another's new finalizer.</summary>
    public static PlanStep.Patch Release(IKubernetesObject<V1ObjectMeta> value, string why) =>
        new(ResourceType.Of(value), ObjectKey.Of(value), Finalizers(value, isPresent: false), why);

    /// <summary>A merge patch that sets or removes the pool's finalizer, unless the object has changed.</summary>
    public static JsonObject Finalizers(IMetadata<V1ObjectMeta> value, bool isPresent)
    {
        var all = (value.Metadata.Finalizers ?? []).Except([PoolNames.Finalizer]).Concat(isPresent ? [PoolNames.Finalizer] : []);
        var names = new JsonArray([.. all.Select(name => (JsonNode)name)]);
        return new() { ["metadata"] = new JsonObject { ["resourceVersion"] = value.ResourceVersion(), ["finalizers"] = names } };
    }

    public PoolNode? Node(string? name) => name is null ? null : _nodes.GetValueOrDefault(name);

    public PoolClaim? Claim(PoolVolume volume, string? disk) => _claims.GetValueOrDefault(new(volume.Cluster.Namespace(), disk ?? ""));

    public void Bind(PoolClaim claim, string node, string placement)
    {
        var fields = Finalizers(claim, isPresent: true);
        fields["spec"] = new JsonObject { ["node"] = node, ["placement"] = placement };
        Steps.Add(new PlanStep.Patch(ResourceType.PoolClaims, ObjectKey.Of(claim), fields, $"it is placed on {node}"));
    }

    public void Apply(IKubernetesObject<V1ObjectMeta> value) => Steps.Add(new PlanStep.Apply(value));

    /// <summary>Deletes this very object, unless there is none or that is under way.</summary>
    public void Delete(IKubernetesObject<V1ObjectMeta>? value, string why, params PlannedEvent[] told)
    {
        if (value is { Metadata.DeletionTimestamp: null })
        {
            Steps.Add(new PlanStep.Delete(ResourceType.Of(value), ObjectKey.Of(value), value.Uid(), null, why) { Told = told });
        }
    }
}
