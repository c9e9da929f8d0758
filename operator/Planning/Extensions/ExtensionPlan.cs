using k8s.Models;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Extensions;

/// <summary>
/// Holds a change of <c>spec.postgres.extensions</c> back until a pod has proven it. A dry run cannot: it pulls no image, and an API
/// server without image volumes accepts the pod and drops them.
/// </summary>
internal static class ExtensionPlan
{
    public const string Unavailable = "ExtensionUnavailable";

    /// <summary>The first versions that mount image volumes, by the name in a node's <c>containerRuntimeVersion</c>.</summary>
    private static readonly Dictionary<string, Version> FirstRuntimes = new() { ["containerd"] = new(2, 1), ["cri-o"] = new(1, 31) };

    /// <summary>What the next compute pod is made from; null: the first one has to wait.</summary>
    public static ComputeImages? Admit(PlanDraft draft, ComputeImages wanted)
    {
        var check = draft.Snapshot.Pods.FirstOrDefault(pod => pod.Role() == Names.ExtensionCheck);
        if (wanted.Extensions == draft.LastGoodComputeImages?.Extensions)
        {
            if (check is not null)
            {
                draft.DeletePod(check, "no change of the extensions is pending");
            }

            return wanted;
        }

        // A rollout that has begun goes on, even if its check has been deleted.
        if (draft.ComputePods.Concat(draft.Replicas).Any(pod => pod.IsLiving() && ComputeImages.Of(pod).Extensions == wanted.Extensions))
        {
            return wanted;
        }

        // PostgreSQL's image is held back too, because the old extensions may not fit the new one.
        var kept = draft.LastGoodComputeImages ?? draft.ComputePods.Select(ComputeImages.Of).LastOrDefault();
        return Passes(draft, wanted, check, blocks: kept is null) ? wanted : kept;
    }

    private static bool Passes(PlanDraft draft, ComputeImages images, V1Pod? check, bool blocks)
    {
        var wanted = ExtensionCheckPod.Build(draft.Cluster, draft.Snapshot.Options.RunAsUser, draft.VolumeId, images);
        if (check is null)
        {
            draft.Create(wanted, "it tries spec.postgres.extensions out");
        }
        else if (check.IsTerminating() || !PlanDraft.IsCurrent(check, wanted) || Endings.IsByNode(check))
        {
            draft.DeletePod(check, "the check of the extensions is repeated");
        }
        else if (check.Trouble() is ("Unschedulable", var unschedulable))
        {
            draft.Problems.Add(new Problem("Unschedulable", unschedulable, blocks));
        }
        else if (FaultOf(draft, images, check) is { } fault)
        {
            string effect = blocks ? "PostgreSQL does not start" : "PostgreSQL keeps its present images";
            draft.Problems.Add(new Problem(Unavailable, $"spec.postgres.extensions cannot be used, so {effect}. {fault}", blocks));
            return false;
        }
        else if (check.IsTerminal())
        {
            return true;
        }
        else
        {
            PendingPlan.Check(draft, check);
        }

        draft.Activities.Add("Checking the extension images");
        return false;
    }

    private static string? FaultOf(PlanDraft draft, ComputeImages images, V1Pod check)
    {
        if (check.Trouble() is var (reason, message))
        {
            // The kubelet reports a volume's image as a trouble of the container, and only its own words name the right one.
            string said = check.Status.ContainerStatuses?.FirstOrDefault(c => c.Name == Names.Compute)?.State?.Waiting?.Message ?? message;
            string advice = reason == "ImagePullFailed"
                ? "check image.reference and spec.images.pullSecrets"
                : "image volumes need containerd 2.1 or CRI-O 1.31";
            return $"Pod {check.Name()} does not start ({said}); {advice}";
        }

        if (!check.IsTerminal())
        {
            return null;
        }

        if (check.Ended()?.ExitCode != 0)
        {
            string said = Endings.LastSentence(check.Ended()?.Message) ?? $"Pod {check.Name()} has failed.";
            return $"{said} To check again without a change: kubectl {draft.Place} delete pod {check.Name()}";
        }

        // The check has proven one node, and a compute pod may get any.
        var scheduling = draft.Spec.SchedulingOf(Names.Compute);
        var old = draft.Snapshot.Nodes.FirstOrDefault(node => Zones.Admits(scheduling, node) && HasOldRuntime(node));
        return images.Extensions is null || old is null
            ? null
            : $"Node {old.Name()} has {old.Status.NodeInfo.ContainerRuntimeVersion}, and image volumes need containerd 2.1 or CRI-O 1.31; "
                + $"upgrade that node, or exclude it in {draft.Spec.SchedulingField(Names.Compute)}";
    }

    /// <summary>A node reports a text such as <c>containerd://1.7.27-k3s1</c>.</summary>
    private static bool HasOldRuntime(V1Node node) =>
        node.Status?.NodeInfo?.ContainerRuntimeVersion?.Split("://") is [var name, var release]
        && FirstRuntimes.TryGetValue(name, out var first)
        && Version.TryParse(string.Join('.', release.Split('.').Take(2)), out var version)
        && version < first;
}
