using System.Text.Json.Nodes;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Placement. The choice of nodes applies to all pods, and rules between pods only to PostgreSQL's.</summary>
internal static class SchedulingMapping
{
    private const string OldLabels = "cnpg.io/";

    private static readonly Reason Spread = Reason.Needless("The operator spreads copies and computes over nodes and zones.");

    public static void Apply(ClusterDraft draft)
    {
        var affinity = draft.Old["affinity"];
        draft.Spec.Put("scheduling.nodeSelector", affinity["nodeSelector"].TakeTexts());
        draft.Spec.Put("scheduling.nodeAffinity", affinity["nodeAffinity"].TakeWhole());
        draft.Spec.Put("scheduling.tolerations", affinity["tolerations"].TakeWhole());
        draft.Spec.Put("scheduling.priorityClassName", draft.Old["priorityClassName"].Take());
        MapPodAffinity(draft, affinity["additionalPodAffinity"], "podAffinity");
        MapPodAffinity(draft, affinity["additionalPodAntiAffinity"], "podAntiAffinity");
        foreach (var constraint in draft.Old["topologySpreadConstraints"].Items)
        {
            var carried = constraint.TakeWhole();
            if (carried is JsonObject fields && constraint["labelSelector"].Mentions(OldLabels))
            {
                fields.Remove("labelSelector");
                constraint["labelSelector"].Omit(Reason.Needless(
                    "A spread constraint without a selector counts the cluster's own computes."));
            }

            draft.Spec.Append("compute.scheduling.topologySpreadConstraints", carried);
        }

        MapOwnAntiAffinity(draft, affinity);
        draft.Old["schedulerName"].Omit(Reason.Unsupported("The pods use the default scheduler. Place them with spec.scheduling."));
    }

    private static void MapPodAffinity(ClusterDraft draft, Field rules, string field)
    {
        if (rules.Mentions(OldLabels))
        {
            rules.Omit(Reason.Unsupported(
                "These select CloudNativePG's pods. Write them in spec.compute.scheduling, with redoubt.dev/cluster."));
        }
        else
        {
            draft.Spec.Put($"compute.scheduling.{field}", rules.TakeWhole());
        }
    }

    private static void MapOwnAntiAffinity(ClusterDraft draft, Field affinity)
    {
        var type = affinity["podAntiAffinityType"];
        affinity["enablePodAntiAffinity"].Omit(Spread);
        var ownLabel = Reason.Unsupported("Copies are spread by zone. To use this label, write it in spec.storage.topologyKey now.");
        bool isStandard = affinity["topologyKey"].Text is "" or "kubernetes.io/hostname" or "topology.kubernetes.io/zone";
        affinity["topologyKey"].Omit(isStandard ? Spread : ownLabel);
        if (type.TakeLiteral() != "required" || affinity["enablePodAntiAffinity"].TakeFlag() == false)
        {
            type.Omit(Spread);
        }
        else if (draft.Old["instances"].TakeNumber() >= StorageMapping.Copies)
        {
            draft.Spec.Put("storage.antiAffinity", "Required");
        }
        else
        {
            // Fewer instances do not prove that there is a node for each copy.
            type.Omit(Reason.Unsupported(
                $"If you have {StorageMapping.Copies} nodes for the copies, write spec.storage.antiAffinity: Required."));
        }
    }
}
