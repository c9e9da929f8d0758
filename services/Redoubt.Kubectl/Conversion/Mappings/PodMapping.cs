using System.Text.Json.Nodes;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>What PostgreSQL's pods have: resources, variables, files and their identity.</summary>
internal static class PodMapping
{
    public static void Apply(ClusterDraft draft)
    {
        var old = draft.Old;
        draft.Spec.Put("compute.resources.requests", old["resources.requests"].TakeTexts());
        draft.Spec.Put("compute.resources.limits", old["resources.limits"].TakeTexts());
        old["resources.claims"].Omit(Reason.Unsupported("The pods claim no devices. Use requests and limits."));
        foreach (var variable in old["env"].Items)
        {
            MapVariable(draft, variable);
        }

        draft.Spec.Put("compute.podTemplate.envFrom", old["envFrom"].TakeWhole());
        if (old["projectedVolumeTemplate"].TakeWhole() is { } projected)
        {
            draft.Spec.Append("compute.podTemplate.volumes", new JsonObject { ["name"] = "projected", ["projected"] = projected });
            draft.Spec.Append("compute.podTemplate.volumeMounts", new JsonObject { ["name"] = "projected", ["mountPath"] = "/projected" });
        }

        draft.Spec.Put("serviceAccountAnnotations", old["serviceAccountTemplate.metadata.annotations"].TakeTexts());
        var account = Reason.Unsupported(
            "The operator creates the ServiceAccount. Write its annotations in spec.serviceAccountAnnotations.");
        old["serviceAccountTemplate"].OmitRest(account);
        old["serviceAccountName"].Omit(account);

        var security = Reason.Unsupported("The pods' security context is fixed, and meets the restricted Pod Security Standard.");
        Array.ForEach(["podSecurityContext", "securityContext", "seccompProfile"], field => old[field].Omit(security));
        Array.ForEach(["postgresUID", "postgresGID"], field => old[field].Omit(Reason.Needless("Any image runs as Redoubt's own user.")));
        var scratch = Reason.Unsupported("Temporary files are on the node, beside the cache. Size that with spec.compute.cacheSize.");
        old["ephemeralVolumeSource"].Omit(scratch);
        old["ephemeralVolumesSizeLimit"].Omit(scratch);
    }

    private static void MapVariable(ClusterDraft draft, Field variable)
    {
        string name = variable["name"].Text ?? "";
        if (name.StartsWith("AWS_", StringComparison.Ordinal))
        {
            // The archive takes the one with the region.
            variable.OmitRest(ArchiveMapping.BarmanVariable);
        }
        else if (name == "POD_IP" || name.StartsWith("REDOUBT_", StringComparison.Ordinal))
        {
            variable.Omit(Reason.Unsupported("Redoubt sets these variables itself. Use other names."));
        }
        else
        {
            draft.Spec.Append("compute.podTemplate.env", variable.TakeWhole());
        }
    }
}
