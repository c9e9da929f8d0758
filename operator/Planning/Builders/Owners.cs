using k8s;
using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>Metadata of the objects of a cluster.</summary>
public static class Owners
{
    /// <summary>
    /// Annotations of objects without an owner. With label tracking, Argo CD takes such an object for part of the Application that its label
    /// <c>app.kubernetes.io/instance</c> names, and would prune it, delete it with the Application, and report it as out of sync.
    /// </summary>
    public static IReadOnlyDictionary<string, string> NotPruned { get; } = new Dictionary<string, string>
    {
        ["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous",
        ["argocd.argoproj.io/sync-options"] = "Prune=false,Delete=false",
    };

    /// <summary>Whether a cluster or a branch is among the owners of an object.</summary>
    public static bool Include(V1ObjectMeta metadata, IMetadata<V1ObjectMeta> owner) => metadata.OwnerReferences?.Any(o => o.Uid == owner.Metadata.Uid) == true;

    /// <summary>Metadata of an object that goes with the cluster when it is deleted.</summary>
    public static V1ObjectMeta Owned(DatabaseCluster cluster, string name, string? role = null)
    {
        var metadata = Kept(cluster, name, role);
        metadata.Annotations = null;
        metadata.OwnerReferences = [Reference(cluster)];
        return metadata;
    }

    /// <summary>Metadata of an object of a branch or a stream. It lacks the cluster's label, so no selector of the cluster finds it.</summary>
    public static V1ObjectMeta OfDependent(IKubernetesObject<V1ObjectMeta> owner, string cluster, string name, string role) => new()
    {
        Name = name,
        NamespaceProperty = owner.Namespace(),
        OwnerReferences = [Reference(owner)],
        Labels = new Dictionary<string, string>
        {
            ["app.kubernetes.io/name"] = "redoubt",
            ["app.kubernetes.io/instance"] = owner.Name(),
            [Names.ManagedByLabel] = Names.ManagedBy,
            [Names.ComponentLabel] = role,
            [Names.RoleLabel] = role,
            [$"redoubt.dev/{role}"] = owner.Name(),
            [$"redoubt.dev/{role}-of"] = cluster,
        },
    };

    public static V1OwnerReference Reference(IKubernetesObject<V1ObjectMeta> owner) => new()
    {
        ApiVersion = owner.ApiVersion,
        Kind = owner.Kind,
        Name = owner.Metadata.Name,
        Uid = owner.Metadata.Uid,
        Controller = true,
        BlockOwnerDeletion = true,
    };

    /// <summary>Metadata of an object that the deletion policy decides about.</summary>
    public static V1ObjectMeta Kept(DatabaseCluster cluster, string name, string? role = null) => new()
    {
        Name = name,
        NamespaceProperty = cluster.Metadata.NamespaceProperty,
        Labels = Names.Labels(cluster.Metadata.Name, role),
        Annotations = new Dictionary<string, string>(NotPruned),
    };
}
