using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Origins;

/// <summary>Refuses a cluster whose existing claims did not come from the source that <c>spec.bootstrap</c> declares.</summary>
internal static class OriginPlan
{
    public const string Differs = "OriginDiffers";

    private const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>
    /// Drops the status of a cluster that has not started, when it names claims that are gone or a target of an earlier spec. A new
    /// database would otherwise get the id of the refused volume, and write into its archive.
    /// </summary>
    public static ClusterSnapshot WithoutStaleStatus(ClusterSnapshot seen)
    {
        var cluster = seen.Cluster;
        if (cluster.Status is not { VolumeId: { } volume, Epoch: null, ComputeGeneration: null, LastGoodComputeImage: null } status
            || cluster.DeletionTimestamp() is not null || seen.Claims.Any(claim => claim.GetLabel(Names.VolumeLabel) == volume))
        {
            return seen;
        }

        bool isOwn = volume == cluster.Uid();
        bool isStale = status.Restore is { Id: null } restore
            ? seen.Claims.Count == 0 && (restore.Copied || status.ObservedGeneration != cluster.Generation())
            : isOwn == seen.Claims.Count > 0;
        if (!isStale)
        {
            return seen;
        }

        var fresh = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(cluster));
        fresh.Status = new DatabaseClusterStatus { Conditions = status.Conditions };
        return seen with { Cluster = fresh };
    }

    /// <summary>Stops a cluster whose claims are not what its spec declares, and says how to go on.</summary>
    public static bool Refuses(PlanDraft draft)
    {
        if (!HasOtherOrigin(draft))
        {
            return false;
        }

        VolumeChange.StopComputes(draft, "The volumes have another origin");
        draft.ComputeGeneration = ComputePlan.Newest(draft);
        draft.Problems.Add(new Problem(Differs, Choices(draft), Blocks: true));
        return true;
    }

    /// <summary>Once a database has served, the API server keeps <c>spec.bootstrap</c> as it is, and the agent judges an import.</summary>
    public static bool HasOtherOrigin(PlanDraft draft)
    {
        if (draft.OldStatus.LastGoodComputeImage is not null || draft.Snapshot.Claims.Count == 0)
        {
            return false;
        }

        var (declared, recorded) = (OriginRecord.Declared(draft.Spec), OriginRecord.Recorded(draft.Snapshot));
        if (declared is null)
        {
            return recorded is not (null or OriginRecord.None) && IsUnfinished(draft);
        }

        bool isVouchedFor = draft.VolumeId == draft.Cluster.Uid() || ObjectRecord.On(draft.Cluster).IsRestored == true
            || draft.Cluster.GetAnnotation(StartOverPlan.AdoptVolume) == draft.VolumeId;
        if (draft.Spec.Bootstrap.Import is not null)
        {
            return recorded != declared && !isVouchedFor && draft.OldStatus.ComputeGeneration is null;
        }

        return recorded is null ? !isVouchedFor && draft.OldStatus.Restore is null : recorded != declared;
    }

    /// <summary>Sets the major version to the source's, unless the manifest names one. Returns whether it did.</summary>
    public static bool TakesVersion(PlanDraft draft, int version)
    {
        if (version == draft.Spec.Postgres.Version || OriginRecord.Declared(draft.Spec) is null || NamesVersion(draft.Cluster.Metadata))
        {
            return false;
        }

        var fields = new JsonObject
        {
            ["metadata"] = new JsonObject { ["resourceVersion"] = draft.Cluster.ResourceVersion() },
            ["spec"] = new JsonObject { ["postgres"] = new JsonObject { ["version"] = version } },
        };
        draft.Steps.Add(new PlanStep.Patch(ResourceType.DatabaseClusters, ObjectKey.Of(draft.Cluster), fields, "it is the source's")
        {
            Told = [new PlannedEvent(false, "VersionChosen", $"spec.postgres.version is set to {version}, which the source has")],
        });
        draft.Activities.Add($"Setting spec.postgres.version to {version}");
        return true;
    }

    /// <summary>
    /// Whether the manifest has a version, as opposed to the API server's default. After a server-side apply nobody owns the default. A
    /// client-side apply owns it, but records what it sent. Any other writer counts as having named it.
    /// </summary>
    private static bool NamesVersion(V1ObjectMeta metadata) => metadata.ManagedFields?.Any(entry =>
        entry.Manager == "kubectl-client-side-apply" && metadata.Annotation(LastApplied) is { } sent
            ? JsonNode.Parse(sent)?["spec"]?["postgres"]?["version"] is not null
            : JsonNode.Parse(KubernetesJson.Serialize(entry.FieldsV1))?["f:spec"]?["f:postgres"]?["f:version"] is not null) != false;

    private static bool IsUnfinished(PlanDraft draft) => draft.Claims.Any(claim => ClaimBuilder.RestoreOf(claim) is { Id: null });

    private static string Choices(PlanDraft draft)
    {
        var (name, kubectl) = (draft.Name, $"kubectl {draft.Place}");
        string? field = OriginRecord.Field(draft.Spec);
        string? recorded = OriginRecord.Recorded(draft.Snapshot);
        string finding = recorded switch
        {
            null => $"do not record whether they were made by this spec.bootstrap.{field}",
            OriginRecord.None => $"were not made by spec.bootstrap.{field}",
            _ => $"were made by another spec.bootstrap ({recorded})",
        };
        string keep = IsUnfinished(draft) ? "They still lack pages. To finish them, write that spec.bootstrap again"
            : $"To go on with their data: {kubectl} patch dbc {name} --type merge -p '{{\"spec\":{{\"bootstrap\":{{\"{field}\":null}}}}}}'";

        // A cluster that has begun must be deleted too: its pods hold the claims, and its volume id would be reused for other data.
        bool hasBegun = draft.VolumeId == draft.Cluster.Uid() || draft.ComputeGeneration > 0;
        return $"The volumes of {name} exist already, and {finding}. {keep}. To carry this manifest out, give the cluster another name. "
            + (hasBegun ? $"Or delete it and the volumes with their data, and apply it again: {kubectl} delete dbc {name} && "
                : "Or delete the volumes with their data: ")
            + $"{kubectl} delete {draft.Snapshot.Claims.Kinds()} -l {Names.ClusterLabel}={name}";
    }
}
