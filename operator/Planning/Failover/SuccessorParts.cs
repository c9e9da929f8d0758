using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Failover;

/// <summary>Adds the turn and node preferences to a new compute pod. They are not hashed, so they replace no running pod.</summary>
internal static class SuccessorParts
{
    private const string TurnFile = "turn";

    /// <summary>Tells the agent its turn: its number in the sequence of primaries. An agent yields to one with a later turn.</summary>
    /// <param name="scope">The scope within which turns are counted: a cluster's uid or a branch's volume.</param>
    /// <param name="turn">Null for a replica, which gets it with its promotion.</param>
    public static void AddTurn(string scope, V1Pod pod, long? turn)
    {
        if (turn is { } number)
        {
            pod.Metadata.Annotations[Names.TurnAnnotation] = number.ToString(CultureInfo.InvariantCulture);
        }

        pod.Spec.Volumes.First(v => v.Name == ComputePodBuilder.PodVolume).DownwardAPI.Items.Add(new V1DownwardAPIVolumeFile
        {
            Path = TurnFile,
            FieldRef = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = $"metadata.annotations['{Names.TurnAnnotation}']" },
        });
        pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.TurnFile, $"{ComputePodBuilder.PodFolder}/{TurnFile}"));
        pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.ClusterUid, scope));
    }

    /// <summary>The scheduler takes a lost node for ready for most of a minute, and prefers it, because its pods are gone.</summary>
    public static void AvoidSilentNodes(PlanDraft draft, V1Pod pod) =>
        Avoid(pod, draft.Snapshot.Pods.Where(draft.IsAway).Select(p => p.Spec?.NodeName).OfType<string>());

    public static void Avoid(V1Pod pod, IEnumerable<string> nodes)
    {
        // A requirement on a field takes only one value, so each node gets its own. All requirements of a term must hold.
        List<V1NodeSelectorRequirement> others =
        [
            .. nodes.Distinct().Order(StringComparer.Ordinal)
                .Select(node => new V1NodeSelectorRequirement { Key = "metadata.name", OperatorProperty = "NotIn", Values = [node] }),
        ];
        if (others.Count == 0)
        {
            return;
        }

        // The affinity is copied, not changed, because the pod may share that object with the cluster's spec.
        var own = pod.Spec.Affinity?.NodeAffinity ?? new V1NodeAffinity();
        var elsewhere = new V1PreferredSchedulingTerm { Weight = 100, Preference = new V1NodeSelectorTerm { MatchFields = others } };
        pod.Spec.Affinity = (pod.Spec.Affinity ?? new V1Affinity()) with
        {
            NodeAffinity = own with
            {
                PreferredDuringSchedulingIgnoredDuringExecution = [.. own.PreferredDuringSchedulingIgnoredDuringExecution ?? [], elsewhere],
            },
        };
    }
}
