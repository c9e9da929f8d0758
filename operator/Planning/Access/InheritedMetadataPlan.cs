using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Access;

/// <summary>Puts <c>spec.inheritedMetadata</c> on a cluster's Services, Secrets and claims, and takes removed entries off again.</summary>
internal static class InheritedMetadataPlan
{
    /// <summary>They list the inherited keys. An apply cannot remove a key that a create has written, so a patch must.</summary>
    private const string LabelKeys = "redoubt.dev/inherited-labels", AnnotationKeys = "redoubt.dev/inherited-annotations";

    /// <summary>Adds the entries to an object that is about to be written. The object's own entries take precedence.</summary>
    public static void Put(DatabaseClusterSpec spec, IKubernetesObject<V1ObjectMeta> value)
    {
        if (value is V1Service or V1Secret or V1PersistentVolumeClaim)
        {
            value.Metadata.Labels = PodMetadataPlan.With(value.Metadata.Labels, spec.InheritedMetadata?.Labels);
            value.Metadata.Annotations = PodMetadataPlan.With(value.Metadata.Annotations, AnnotationsFor(spec, value));
        }
    }

    /// <summary>Runs after the plan's applies, whose versions a patch would outdate.</summary>
    public static void Plan(PlanDraft draft)
    {
        var wanted = draft.Spec.InheritedMetadata;
        if (PodMetadataPlan.Bad(wanted?.Labels).Concat(PodMetadataPlan.Bad(wanted?.Annotations)).FirstOrDefault() is { } bad)
        {
            draft.Problems.Add(new Problem(
                "PodMetadataInvalid",
                $"'{bad}' in spec.inheritedMetadata is not a valid key and is left out: write for example example.com/team"));
        }

        // Services and extra Secrets are only ever applied. Labels do not tell the operator's Secrets from copies, but its applies do.
        var applied = draft.Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1Secret>()
            .Where(secret => !ExtraObjects.IsOne(secret)).Select(secret => secret.Name()).ToHashSet();
        foreach (var secret in draft.Snapshot.Secrets.Where(secret => applied.Contains(secret.Name())))
        {
            Update(draft, ResourceType.Secrets, secret);
        }

        foreach (var claim in draft.Snapshot.Claims)
        {
            Update(draft, claim is PooledClaim ? ResourceType.PoolClaims : ResourceType.Claims, claim);
        }
    }

    /// <summary>An annotation may ask a tool to copy its Secret to other namespaces, so a Secret with a private key gets none.</summary>
    private static IDictionary<string, string>? AnnotationsFor(DatabaseClusterSpec spec, IKubernetesObject<V1ObjectMeta> value) =>
        value is V1Secret secret && secret.Data?.Keys.Any(key => key.EndsWith(".key", StringComparison.Ordinal)) == true
            ? null
            : spec.InheritedMetadata?.Annotations;

    private static void Update(PlanDraft draft, ResourceType type, IKubernetesObject<V1ObjectMeta> value)
    {
        var metadata = value.Metadata;
        var labels = Changes(metadata.Label, draft.Spec.InheritedMetadata?.Labels, metadata.Annotation(LabelKeys), out string? labelKeys);
        var annotations = Changes(
            metadata.Annotation, AnnotationsFor(draft.Spec, value), metadata.Annotation(AnnotationKeys), out string? annotationKeys);
        bool isListed = metadata.Annotation(LabelKeys) == labelKeys && metadata.Annotation(AnnotationKeys) == annotationKeys;
        if (isListed && labels.Count + annotations.Count == 0)
        {
            return;
        }

        annotations[LabelKeys] = labelKeys;
        annotations[AnnotationKeys] = annotationKeys;
        var fields = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = labels, ["annotations"] = annotations } };
        draft.Steps.Add(new PlanStep.Patch(type, ObjectKey.Of(value), fields, "spec.inheritedMetadata has changed"));
    }

    /// <summary>The merge patch that sets the wanted entries, and removes the listed ones that are no longer wanted.</summary>
    /// <param name="keys">The list to store with the patch; null if nothing is inherited.</param>
    private static JsonObject Changes(Func<string, string?> present, IDictionary<string, string>? wanted, string? listed, out string? keys)
    {
        var valid = PodMetadataPlan.With(null, wanted) ?? new Dictionary<string, string>();
        keys = valid.Count == 0 ? null : string.Join(',', valid.Keys.Order(StringComparer.Ordinal));
        var changes = new JsonObject();
        foreach (string key in valid.Keys.Union(listed?.Split(',') ?? []))
        {
            valid.TryGetValue(key, out string? value);
            if (present(key) != value)
            {
                changes[key] = value;
            }
        }

        return changes;
    }
}
