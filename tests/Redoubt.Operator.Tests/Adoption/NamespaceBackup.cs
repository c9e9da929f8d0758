using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>The objects of the namespace <c>default</c> as Velero restores them: without uid, owners and status.</summary>
internal sealed class NamespaceBackup(Registry registry)
{
    /// <summary>Parts before their owners, so that the garbage collector finds nothing.</summary>
    private static readonly ResourceType[] Kinds =
    [
        ResourceType.Pods, ResourceType.Secrets, ResourceType.ConfigMaps, ResourceType.Services, ResourceType.ServiceAccounts,
        ResourceType.NetworkPolicies, ResourceType.DisruptionBudgets, ResourceType.Claims, ResourceType.DatabaseSnapshots,
        ResourceType.DatabaseBranches, ResourceType.ChangeStreams, ResourceType.DatabaseClusters,
    ];

    public (ResourceType Type, JsonObject Value)[] Objects { get; } = [.. All(registry).Where(o => o.Type != ResourceType.Pods)];

    /// <summary>Whether the objects come back without what 0.3.0 did not write.</summary>
    public bool IsOfOldRelease { get; init; }

    /// <summary>Removes objects past their finalizers. No operator may run.</summary>
    public void Lose(Func<ResourceType, bool> which)
    {
        foreach (var (type, value) in All(registry).Where(o => which(o.Type)).ToList())
        {
            try
            {
                registry.Delete(type, "default", value.Name(), new DeleteOptions(GracePeriodSeconds: 0));
                registry.Change(type, "default", value.Name(), left => left.Child("metadata").Remove("finalizers"));
            }
            catch (ApiException e) when (e.Code == 404)
            {
                // It had no finalizer.
            }
        }
    }

    public void Restore(Func<ResourceType, string, bool> which)
    {
        foreach (var (type, value) in Objects.Where(o => which(o.Type, o.Value.Name())))
        {
            Restore(type, value);
        }
    }

    public void Restore(ResourceType type, JsonObject saved)
    {
        var value = saved.Clone();
        var metadata = value.Child("metadata");
        (value["apiVersion"], value["kind"]) = (type.ApiVersion, type.Kind);
        Remove(value, "status");
        Remove(value.Object("spec"), "clusterIPs");
        Remove(value.Text("spec", "clusterIP") == "None" ? null : value.Object("spec"), "clusterIP");
        Remove(metadata, "uid", "resourceVersion", "generation", "creationTimestamp", "ownerReferences", "managedFields");
        if (IsOfOldRelease)
        {
            Remove(metadata.Object("annotations"), RecordAnnotation.Key, VolumeLedger.SnapshotsAnnotation);
            Remove(type == ResourceType.DatabaseSnapshots ? metadata : null, "finalizers");
        }

        try
        {
            registry.Create(type, "default", value, new WriteOptions("velero"));
        }
        catch (ApiException e) when (e.Code == 409 && type != ResourceType.Claims && (type != ResourceType.Secrets || IsIssued(value)))
        {
            // Velero skips what exists. Only claims, passwords and the CA cannot be made again.
        }
    }

    private static bool IsIssued(JsonObject secret) => Names.IsTlsSecret("demo", secret.Name());

    private static void Remove(JsonObject? from, params string[] keys) => Array.ForEach(keys, key => from?.Remove(key));

    private static IEnumerable<(ResourceType Type, JsonObject Value)> All(Registry registry) => Kinds.SelectMany(type => registry
        .List(type, "default")
        .Where(o => type.Group == DatabaseCluster.Group || o.Text("metadata", "labels", Names.ManagedByLabel) is not null)
        .Select(o => (type, o)));
}
