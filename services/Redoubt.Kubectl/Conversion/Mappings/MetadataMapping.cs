using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Labels and annotations.</summary>
internal static partial class MetadataMapping
{
    private static readonly Reason OfTool =
        Reason.Needless("These labels and annotations instruct CloudNativePG, or record which tool has applied the old object.");

    private static readonly Reason Reserved =
        Reason.Unsupported("Redoubt sets these labels and annotations itself. If something selects by them, use another key.");

    private static readonly Reason NotOnPods =
        Reason.Unsupported("Labels of app.kubernetes.io reach Services, Secrets and claims, but no pods. Select pods by another key.");

    public static void Apply(ClusterDraft draft)
    {
        var metadata = draft.Cluster.Root["metadata"];
        var annotations = TakeExcept(metadata["annotations"], ToolKey(), OfTool);
        if (draft.Old["description"].Take() is { } description)
        {
            annotations["kubernetes.io/description"] = description;
        }

        draft.Resources[0].Put("metadata.labels", TakeExcept(metadata["labels"], ToolKey(), OfTool));
        draft.Resources[0].Put("metadata.annotations", annotations);
        Inherit(draft, draft.Old["inheritedMetadata"]);
    }

    /// <summary>Takes labels or annotations for an object that the operator creates.</summary>
    public static JsonObject TakeForOwned(Field entries) => TakeExcept(entries, ReservedKey(), Reserved);

    /// <summary>CloudNativePG has one field for pods and other objects, where Redoubt has two.</summary>
    private static void Inherit(ClusterDraft draft, Field inherited)
    {
        var labels = TakeForOwned(inherited["labels"]);
        var annotations = TakeForOwned(inherited["annotations"]);
        var podLabels = labels.DeepClone().AsObject();
        foreach (var (key, _) in labels.Where(label => label.Key.StartsWith("app.kubernetes.io/", StringComparison.Ordinal)))
        {
            podLabels.Remove(key);
            inherited["labels"].Entries[key].Omit(NotOnPods);
        }

        draft.Spec.Put("podMetadata.labels", podLabels);
        draft.Spec.Put("podMetadata.annotations", annotations.DeepClone());
        draft.Spec.Put("inheritedMetadata.labels", labels);
        draft.Spec.Put("inheritedMetadata.annotations", annotations);
    }

    private static JsonObject TakeExcept(Field entries, Regex keys, Reason reason)
    {
        var taken = new JsonObject();
        foreach (var (key, value) in entries.Entries)
        {
            if (keys.IsMatch(key))
            {
                value.Omit(reason);
            }
            else
            {
                taken[key] = value.Take() ?? "";
            }
        }

        return taken;
    }

    /// <summary>A tool would prune a new object that has its tracking keys. Keys that forbid pruning are carried.</summary>
    [GeneratedRegex(
        @"^([^/]*\.)?cnpg\.io/|^(meta\.helm\.sh|kubectl\.kubernetes\.io)/|^helm\.sh/(chart|hook)|\.toolkit\.fluxcd\.io/name(space)?$"
        + @"|^argocd\.argoproj\.io/(instance|tracking-id)$|^app\.kubernetes\.io/(instance|managed-by)$")]
    private static partial Regex ToolKey();

    [GeneratedRegex(
        @"^redoubt\.dev/|^app\.kubernetes\.io/(name|instance|component|managed-by)$|^argocd\.argoproj\.io/(compare|sync)-options$")]
    private static partial Regex ReservedKey();
}
