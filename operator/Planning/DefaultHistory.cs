using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Resizing;

namespace Redoubt.Operator.Planning;

/// <summary>
/// The history window of a cluster without <c>spec.history</c> (docs/decisions/0251). A cluster's first claims are marked, and later ones
/// inherit the mark. So clusters of release 0.3.0 stay as they are, and no manifest or lost status changes which kind a cluster is.
/// </summary>
internal static class DefaultHistory
{
    private const long MostBytes = 16L << 30;
    private const int VolumeParts = 4;

    /// <summary>The window in force; zero: none.</summary>
    public static TimeSpan WindowOf(PlanDraft draft) =>
        draft.Spec.History?.Length() ?? (IsMarked(draft) ? HistorySpec.DefaultLength : TimeSpan.Zero);

    public static void Mark(PlanDraft draft, V1PersistentVolumeClaim claim)
    {
        if (IsMarked(draft))
        {
            claim.Metadata.Annotations[Names.DefaultHistoryAnnotation] = "true";
        }
    }

    /// <summary>The storage pod of a copy, with the default window if that is in force.</summary>
    public static V1Pod PodOf(PlanDraft draft, CopyState copy)
    {
        bool isDefault = draft.Spec.History is null && IsMarked(draft);
        var pod = StoragePodBuilder.Build(
            draft.Cluster, draft.Snapshot.Options.RunAsUser, copy.Index, copy.Zone, draft.VolumeId, draft.StorageImage, isDefault,
            copy.Name);
        pod = draft.Tenancy.PoolOf(copy) is null ? pod : TenantPod.For(pod, draft.Snapshot.Now);
        if (isDefault)
        {
            // A local volume reports its node's whole disk, so the claim's size counts too. Outside the hash: a resize replaces no pod.
            decimal size = copy.Claim?.Requested() ?? VolumeSizes.Of(VolumeSizes.ForNewClaim(draft));
            long bytes = (long)Math.Min(size / VolumeParts, MostBytes);
            UnhashedParts.Default(pod.Spec.Containers[0], Variables.HistoryCeilingBytes, bytes.ToString(CultureInfo.InvariantCulture));
        }

        return pod;
    }

    private static bool IsMarked(PlanDraft draft)
    {
        var claims = draft.Snapshot.Claims.Where(claim => claim.Metadata.Label(Names.RoleLabel) == Names.Storage).ToList();
        return claims.Count > 0
            ? claims.Exists(claim => claim.Metadata.Annotation(Names.DefaultHistoryAnnotation) is not null)
            : !draft.WasOpened && ScratchClusterBuilder.SourceOf(draft.Cluster) is null;
    }
}
