using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Access;

/// <summary>Services and Secrets whose names the user has chosen. A label marks them, so that they go when their entry does.</summary>
internal static class ExtraObjects
{
    private const string Label = "redoubt.dev/extra";

    public static bool IsOne(IMetadata<V1ObjectMeta> value) => value.Metadata.Label(Label) is not null;

    public static V1ObjectMeta Metadata(
        DatabaseCluster cluster, string name, IDictionary<string, string>? labels, IDictionary<string, string>? annotations)
    {
        var metadata = Owners.Owned(cluster, name);
        metadata.Labels[Label] = "yes";
        metadata.Labels = PodMetadataPlan.With(metadata.Labels, labels);
        metadata.Annotations = PodMetadataPlan.With(null, annotations);
        return metadata;
    }

    /// <summary>Deletes those that are no longer wanted. A copy that a tool has made has the label too, but not the owner.</summary>
    public static void DeleteOthers(
        PlanDraft draft, ResourceType type, IEnumerable<IKubernetesObject<V1ObjectMeta>> existing, IReadOnlySet<string> wanted)
    {
        var own = existing.Where(value => IsOne(value) && Owners.Include(value.Metadata, draft.Cluster));
        foreach (var value in own.Where(value => !wanted.Contains(value.Name()) && value.Metadata.DeletionTimestamp is null))
        {
            draft.Steps.Add(new PlanStep.Delete(type, ObjectKey.Of(value), value.Uid(), null, "the spec no longer has it"));
        }
    }
}
