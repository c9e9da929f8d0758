using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>
/// Decides which claims a pool serves. Whoever may edit a namespace can write any claim there, so only the nodes' answers and a claim's
/// status are trusted.
/// </summary>
internal sealed class ClaimAdmission(PoolView view)
{
    private readonly ILookup<string, TenantStatus> _copiesOf = view.Answers.Values.SelectMany(node => node.Tenants)
        .Where(tenant => tenant.Owner.Length > 0).ToLookup(tenant => tenant.Id.Volume);

    private readonly ILookup<(string Node, string Placement), string> _volumesAt = view.Answers
        .SelectMany(node => node.Value.Tenants.Select(tenant => (Node: node.Key, tenant.Id)))
        .ToLookup(copy => (copy.Node, copy.Id.Placement), copy => copy.Id.Volume);

    private readonly ILookup<ObjectKey, PoolClaim> _claimsOf = view.Claims.ToLookup(claim => claim.Cluster());

    /// <summary>The copies with data whose volume no claim names, apart from claims that are reserved for an upgrade.</summary>
    private readonly List<TenantStatus> _unrecorded =
    [
        .. view.Answers.Values.SelectMany(node => node.Tenants).Where(HasData).ExceptBy(
            view.Claims.Where(claim => !IsReserved(claim)).Select(claim => claim.Volume()), copy => copy.Id.Volume),
    ];

    /// <summary>A reserved volume first runs after the switch to it. A claim from before that cannot order its deletion.</summary>
    public bool IsOlderThanItsCopy(PoolClaim claim) => IsReserved(claim) && _unrecorded.Exists(copy => copy.Id.Volume == claim.Volume());

    /// <summary>A volume that the claim's cluster has switched to after its objects were saved; null: the nodes report none.</summary>
    public string? LaterVolume(PoolClaim claim)
    {
        var newest = Newest(claim);
        var later = _unrecorded.Find(copy => copy.Owner.Split('/') is [var ns, var name] && ns == claim.Namespace()
            && Names.StorageGeneration(claim.Cluster().Name, name) > Math.Max(1, GenerationOf(newest)));

        // While a node is silent, it may have the later volume. The copies' own record of their replacement is then believed.
        return later is not null || view.Answers.Count >= view.Disks.Count ? later?.Id.Volume
            : _copiesOf[newest.Volume()].FirstOrDefault(copy => copy.ReplacedBy.Length > 0)?.ReplacedBy;
    }

    /// <summary>The cluster's present volume if the claim is of an earlier one; otherwise empty.</summary>
    public string SuccessorOf(PoolClaim claim) =>
        Newest(claim) is var newest && GenerationOf(newest) > GenerationOf(claim) ? newest.Volume() : "";

    public IEnumerable<PoolClaim> OfSameCluster(PoolClaim claim) => _claimsOf[claim.Cluster()];

    /// <summary>The copies of a volume on the nodes that answer.</summary>
    public IEnumerable<TenantStatus> CopiesOf(string volume) => _copiesOf[volume];

    /// <summary>Whether a claim has a copy here, or is about to. No other may hold up a drain, a roll or a deletion.</summary>
    public bool Counts(PoolClaim claim) => claim.Spec.Node is not null
        && (claim.Status?.QuotaBytes is not null || Against(claim) is null || (LaterVolume(claim) is not null && !IsAnothers(claim)));

    public bool IsAnothers(PoolClaim claim) => _copiesOf[claim.Volume()].Any(copy => copy.Owner.Split('/')[0] != claim.Namespace()
        || (copy.Id.Placement == claim.Spec.Placement && copy.Owner != ObjectKey.Of(claim).ToString()));

    /// <summary>Why the claim is not served; null: it is.</summary>
    public string? Against(PoolClaim claim) => claim switch
    {
        _ when !Guid.TryParseExact(claim.Volume(), "D", out _) => $"it needs the label {Names.VolumeLabel}",
        _ when IsAnothers(claim) =>
            "its volume belongs to other claims in this pool; restore a copy of a database from its archive instead",

        // Its quota would otherwise pay for one new copy after the other.
        _ when OtherVolume(claim) is { } placed =>
            $"its copy is of volume {placed}; write that into its label {Names.VolumeLabel} again",
        _ when LaterVolume(claim) is { } later => PoolRules.Overtaken(later),
        _ when _copiesOf.Contains(claim.Volume()) || OfSameCluster(claim).Any(other => other.Status?.QuotaBytes is not null) => null,
        _ => PoolRules.AgainstNewcomer(view.Pool, view.NamespaceFacts, claim.Namespace()) is { } why ? $"the pool {why}" : null,
    };

    public static bool HasData(TenantStatus copy) => copy.Owner.Length > 0 && (copy.Phase == TenantPhase.Open || copy.UsedBytes > 0);

    private static bool IsReserved(PoolClaim claim) => claim.Metadata.Label(Names.ReservedLabel) is not null;

    private static int GenerationOf(PoolClaim claim) => Names.StorageGeneration(claim.Cluster().Name, claim.Name());

    /// <summary>The volume of the copy at the claim's placement, if the claim names none that is there.</summary>
    private string? OtherVolume(PoolClaim claim)
    {
        var placed = _volumesAt[(claim.Spec.Node ?? "", claim.Spec.Placement ?? "")];
        return placed.Contains(claim.Volume()) ? null : placed.FirstOrDefault();
    }

    private PoolClaim Newest(PoolClaim claim) => OfSameCluster(claim).Where(own => !IsReserved(own)).MaxBy(GenerationOf) ?? claim;
}
