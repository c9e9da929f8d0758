using k8s.Models;
using Redoubt.Control.Postgres;
using Redoubt.Operator.Planning.Extensions;
using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning;

/// <summary>
/// A compute image that cannot be had, or in which PostgreSQL cannot run, must not end a database that ran with another: the next compute pod gets the image
/// that last served, until the spec names a different one.
/// </summary>
internal static class ImageFallback
{
    /// <summary>Exit status of images/agent.sh in an image that lacks what is needed.</summary>
    public const int Unusable = 4;

    /// <summary>What the next compute pod is made from.</summary>
    public static ComputeImages Choose(PlanDraft draft)
    {
        var wanted = draft.ComputeImages;
        draft.FailedComputeImage ??= draft.ComputePods.Concat(draft.Replicas).Any(p => p.IsTerminal() && p.Ended()?.ExitCode == Unusable && ComputeImages.Of(p) == wanted) ? Blame(draft, wanted.Postgres)
            : draft.OldStatus.FailedComputeImage is { } failed && (failed == wanted.Postgres || failed == wanted.Agent || IsExtension(wanted, failed)) ? failed : null;
        if (draft.FailedComputeImage is null || draft.LastGoodComputeImages is not { } good || good == wanted)
        {
            // While storage is being upgraded a successor has the old image; compute follows when storage is through.
            return draft.StorageIsCurrent && draft.Snapshot.Hold is null ? wanted : draft.OldComputeImages ?? wanted;
        }

        if (IsExtension(wanted, draft.FailedComputeImage))
        {
            draft.Problems.Add(new Problem(
                ExtensionPlan.Unavailable,
                $"A compute pod could not pull or mount the extension image {draft.FailedComputeImage}, so PostgreSQL keeps its earlier "
                + "images: fix the node or the image, then remove it from spec.postgres.extensions and add it again"));
        }
        else if (!draft.Problems.Any(p => p.Reason == "ImagePullFailed"))
        {
            var field = draft.FailedComputeImage == draft.Spec.Postgres.Image ? "spec.postgres.image" : "spec.images.compute";
            draft.Problems.Add(new Problem(
                "ImagePullFailed",
                $"The compute image {draft.FailedComputeImage} could not be pulled or started, so PostgreSQL keeps running on {good.Postgres}: set {field} to the old image, or to one that the nodes can pull and that has PostgreSQL {draft.Spec.Postgres.Version}"));
        }

        return good;
    }

    /// <returns>Why the pod is to make way for one with the image that last served; null when it is not.</returns>
    public static string? IsCalledFor(PlanDraft draft, V1Pod pod)
    {
        if (pod.IsReady() || pod.MissingImage() is not { } missing || ComputeImages.Of(pod) != draft.ComputeImages
            || draft.LastGoodComputeImages is not { } good || good == draft.ComputeImages)
        {
            return null;
        }

        if (Blame(draft, missing) is not { } failed)
        {
            return null;
        }

        draft.FailedComputeImage = failed;
        return $"its image {failed} could not be pulled; falling back to {good.Postgres}";
    }

    private static bool IsExtension(ComputeImages images, string image) => ExtensionImages.References(images.Extensions).Contains(image);

    /// <summary>A volume's failure shows as its container's. If that one's image has served before, a new extension's is blamed.</summary>
    private static string? Blame(PlanDraft draft, string image)
    {
        var (wanted, good) = (draft.ComputeImages, draft.LastGoodComputeImages);
        if (wanted.Extensions is null || (good is not null && image != good.Postgres && image != good.Agent))
        {
            return image;
        }

        var added = ExtensionImages.References(wanted.Extensions).Except(ExtensionImages.References(good?.Extensions));
        return good is null ? null : added.FirstOrDefault();
    }

    /// <summary>Notes the image of a pod that serves.</summary>
    public static void Remember(PlanDraft draft, V1Pod pod)
    {
        if (draft.IsUp(pod))
        {
            draft.LastGoodComputeImages = ComputeImages.Of(pod);
        }
    }
}
