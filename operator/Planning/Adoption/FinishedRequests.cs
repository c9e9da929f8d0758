using System.Security.Cryptography;
using System.Text;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>
/// Marks a volume with the restore or reset request that created it. Without the mark, an object from an older backup would run that
/// request again when the manifest from Git brings it back.
/// </summary>
internal static class FinishedRequests
{
    /// <summary>On a volume's claims: the last <c>spec.restoreTo.id</c> that was finished when the volume was made.</summary>
    private const string RestoredTo = "redoubt.dev/restored-to";
    private const int MarkDigits = 12;

    public static bool HasRestore(PlanDraft draft, string id) => draft.Claims.Any(claim => claim.Metadata.Annotation(RestoredTo) == id);

    /// <summary>Whether a request counts as finished only because it came with the manifest that has adopted retained claims.</summary>
    public static bool IsSkipped(PlanDraft draft, string id) => id == draft.RestoredTo && draft.IsAdopted && !HasRestore(draft, id)
        && LastRestore(draft) != id && ObjectRecord.On(draft.Cluster).IsRestored != true;

    public static void RecordRestore(PlanDraft draft)
    {
        if (LastRestore(draft) is { } id)
        {
            var mark = new Dictionary<string, string> { [RestoredTo] = id };
            draft.Steps.AddRange(draft.Claims.Where(c => c.Metadata.DeletionTimestamp is null && c.Metadata.Annotation(RestoredTo) is null)
                .Select(c => new PlanStep.Annotate(ResourceType.Claims, ObjectKey.Of(c), mark, "its restore must not run again")));
        }
    }

    /// <summary>A random UUID whose last group is replaced by a hash of <c>spec.reset</c>. A branch has no claim to annotate.</summary>
    public static string WithReset(string volume, string? reset) => reset is null
        ? volume
        : volume[..^MarkDigits] + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(reset)))[..MarkDigits];

    public static bool HasReset(string? volume, string reset) => volume?.Length > MarkDigits && WithReset(volume, reset) == volume;

    /// <summary>
    /// The id of the last finished restore. The status is trusted only if it saw that request create the volume. Otherwise it may come from
    /// an older backup, so a replaced claim, an upgrade or a regrouping inherits the mark of the latest marked claims.
    /// </summary>
    private static string? LastRestore(PlanDraft draft)
    {
        var (madeBy, finished) = (draft.OldStatus.Restore?.Id, draft.OldStatus.RestoredTo);
        if (madeBy is not null && madeBy == finished)
        {
            return finished;
        }

        // The user has marked the cluster as new, and so prefers these claims to the volume that the request created.
        if (draft.OldStatus.VolumeId is null && draft.Spec.RestoreTo is { } waived && ObjectRecord.On(draft.Cluster).IsNew == true)
        {
            return waived.Id;
        }

        return VolumeLedger.Of(draft.Name, draft.Snapshot.Claims).Where(volume => volume.Generation <= draft.StorageGeneration)
            .SelectMany(volume => volume.Claims).Select(claim => claim.Metadata.Annotation(RestoredTo)).LastOrDefault(id => id is not null)
            ?? (madeBy is null && draft.IsAdopted ? null : finished);
    }
}
