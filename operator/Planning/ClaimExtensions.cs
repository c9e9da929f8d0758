using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Extension methods for PersistentVolumeClaims, PoolClaims and the pools that they refer to.</summary>
internal static class ClaimExtensions
{
    /// <summary>The pool in the cluster's spec, or null if the cluster wants dedicated storage.</summary>
    public static ObjectKey? WantedPool(this DatabaseCluster cluster) =>
        cluster.Spec.Storage.Pool is { } pool ? KeyOf(pool, cluster.Namespace()) : null;

    /// <summary>The pool whose gateways the cluster asks to share, or null.</summary>
    public static ObjectKey? WantedGateways(this DatabaseCluster cluster) =>
        cluster.Spec.Gateway?.Shared == true ? cluster.WantedPool() : null;

    /// <summary>The pool whose gateways the cluster's Services lead to now, or null.</summary>
    public static ObjectKey? PresentGateways(this DatabaseCluster cluster) =>
        cluster.Status?.Gateway?.StoragePool is { } pool ? KeyOf(pool, cluster.Namespace()) : null;

    public static ObjectKey Pool(this PoolClaim claim) => KeyOf(claim.Spec.Pool, claim.Namespace());

    /// <summary>The pool of a pooled claim, or null for a real PersistentVolumeClaim.</summary>
    public static ObjectKey? InPool(this V1PersistentVolumeClaim? claim) => (claim as PooledClaim)?.Pool;

    public static ResourceType StoredType(this V1PersistentVolumeClaim claim) =>
        claim is PooledClaim ? ResourceType.PoolClaims : ResourceType.Claims;

    /// <summary>The claims' resource types, as a <c>kubectl</c> argument.</summary>
    public static string Kinds(this IEnumerable<V1PersistentVolumeClaim> claims) =>
        string.Join(',', claims.Select(claim => claim is PooledClaim ? "poolclaim" : "pvc").DefaultIfEmpty("pvc").Distinct());

    public static string Volume(this PoolClaim claim) => claim.Metadata.Label(Names.VolumeLabel) ?? "";

    public static string Zone(this PoolClaim claim) => claim.Metadata.Label(Names.ZoneLabel) ?? "";

    public static int Copy(this PoolClaim claim) =>
        int.TryParse(claim.Metadata.Label(Names.IndexLabel), CultureInfo.InvariantCulture, out int index) ? index : 0;

    public static long Bytes(this PoolClaim claim) => (long)VolumeSizes.Of(claim.Spec.Size);

    public static ObjectKey Cluster(this PoolClaim claim) => new(claim.Namespace(), claim.Metadata.Label(Names.ClusterLabel) ?? "");

    private static ObjectKey KeyOf(string pool, string own) => pool.Split('/') is [var ns, var name] ? new(ns, name) : new(own, pool);
}
