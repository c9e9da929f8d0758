using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Labels and annotations that the user wants on the pods. They are no part of a pod's hash: pods that run get them too, and none is replaced.</summary>
internal static partial class PodMetadataPlan
{
    // As the API server has it (IsQualifiedName); it would refuse the whole pod.
    [GeneratedRegex(@"^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$")]
    private static partial Regex Key();

    /// <summary>Puts them on a pod that is about to be made; what the operator itself puts there wins.</summary>
    public static void Put(DatabaseCluster cluster, V1ObjectMeta metadata)
    {
        metadata.Labels = With(metadata.Labels, cluster.Spec.PodMetadata?.Labels);
        metadata.Annotations = With(metadata.Annotations, AutoscalerHints.Annotations(cluster.Spec, metadata.Label(Names.RoleLabel)));
    }

    public static void Plan(PlanDraft draft)
    {
        var (labels, annotations) = (draft.Spec.PodMetadata?.Labels, draft.Spec.PodMetadata?.Annotations);
        if (Bad(labels).Concat(Bad(annotations)).FirstOrDefault() is { } bad)
        {
            draft.Problems.Add(new Problem("PodMetadataInvalid", $"'{bad}' in spec.podMetadata is not a valid label or annotation key and is left out: write for example example.com/team"));
        }

        foreach (var pod in draft.Snapshot.Pods.Where(p => p.IsLiving()))
        {
            var newLabels = Missing(pod.Metadata.Labels, labels);
            var newAnnotations = Missing(pod.Metadata.Annotations, AutoscalerHints.Annotations(draft.Spec, pod.Role()));
            if (newLabels.Count + newAnnotations.Count > 0)
            {
                draft.Steps.Add(new PlanStep.MarkPod(ObjectKey.Of(pod), newLabels, newAnnotations, "spec.podMetadata has changed"));
            }
        }
    }

    public static IEnumerable<string> Bad(IDictionary<string, string>? wanted) => (wanted ?? new Dictionary<string, string>()).Keys.Where(k => !Key().IsMatch(k));

    private static Dictionary<string, string?> Missing(IDictionary<string, string>? has, IDictionary<string, string>? wanted) =>
        (wanted ?? new Dictionary<string, string>()).Where(w => Key().IsMatch(w.Key) && (has is null || !has.TryGetValue(w.Key, out var value) || value != w.Value))
            .ToDictionary(w => w.Key, w => (string?)w.Value);

    public static IDictionary<string, string>? With(IDictionary<string, string>? own, IDictionary<string, string>? wanted)
    {
        foreach (var (key, value) in (wanted ?? new Dictionary<string, string>()).Where(w => Key().IsMatch(w.Key)))
        {
            (own ??= new Dictionary<string, string>()).TryAdd(key, value);
        }

        return own;
    }
}
