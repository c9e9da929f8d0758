using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Control.History;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Streams;

namespace Redoubt.Operator.Planning;

/// <summary>
/// What becomes of the parameters. PostgreSQL judges them while the running server keeps the last good set; no compute pod is replaced for a set
/// that it refuses, nor twice for the same.
/// </summary>
internal static class ParametersPlan
{
    public static void Plan(PlanDraft draft)
    {
        bool isLogical = StreamHostPlan.NeedsLogical(draft);
        var config = PostgresConfigBuilder.Build(draft.Cluster, isLogical, draft.Import.NeedsLogical);
        config.Metadata.Annotations = isLogical ? new Dictionary<string, string> { [StreamNames.LogicalAnnotation] = "yes" } : null;
        draft.ConfigHash = PostgresConfigBuilder.HashOf(config);
        draft.ParametersFileHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(config.Data[PostgresConfigBuilder.ParametersKey])));

        // After the hash: no compute reads it. The image follows an upgrade only when that has worked for the primary.
        var history = HistoryPodBuilder.Build(
            draft.Cluster, draft.Snapshot.Options.RunAsUser, draft.VolumeId, draft.LastGoodComputeImages ?? draft.ComputeImages,
            knowsAuthority: draft.Authorities.Length > 0);
        ArchitecturePlan.Pin(history, ArchitecturePlan.Needed(draft));
        config.Data[HistoryPod.TemplateKey] = KubernetesJson.Serialize(history);
        PeerPlan.Hand(draft, config);
        draft.Import.Hand(draft, config);
        if (PostgresConfigBuilder.CacheMb(draft.Spec) < PostgresConfigBuilder.LeastCacheMb)
        {
            draft.Problems.Add(new Problem(
                "Unfit", $"spec.compute.cacheSize is {draft.Spec.Compute.CacheSize}, which is too small for PostgreSQL: set at least {PostgresConfigBuilder.LeastCacheMb}Mi, which is used until then"));
        }
    }

    /// <summary>The parameters that wait for a restart which will bring them into force; null when there are none.</summary>
    public static IReadOnlyList<string>? NeedsRestart(PlanDraft draft, V1Pod pod, ComputeReport report) =>
        report.PendingRestart is { Count: > 0 } pending && report.ParametersRejected is not { Count: > 0 } && IsAboutThese(draft, report)
        && pod.Metadata.Annotation(Names.StartConfigAnnotation) != draft.ConfigHash && !StreamHostPlan.IsOnlyLeftOver(draft, pod, pending)
            ? pending : null;

    /// <summary>The same for the primary, once it serves or sleeps.</summary>
    public static IReadOnlyList<string>? PrimaryRestart(PlanDraft draft, V1Pod pod) => draft.Snapshot.Reports.GetValueOrDefault(pod.Metadata.Name)
        is { IsReachable: true, Compute: { State: ProcessStates.Ready or ProcessStates.Sleeping } compute } ? NeedsRestart(draft, pod, compute) : null;

    /// <summary>Parameters that are not in force for good, ours and PostgreSQL's; null when nobody has judged them yet.</summary>
    public static IReadOnlyList<RejectedParameter>? Rejected(PlanDraft draft, PodReport? report)
    {
        var own = PostgresConfigBuilder.Refused(draft.Spec.Postgres);
        if (report is { IsReachable: true, Compute: { } compute } && IsAboutThese(draft, compute) && (compute.ParametersRejected is not null || compute.State is ProcessStates.Ready or ProcessStates.Sleeping))
        {
            return [.. own, .. (compute.ParametersRejected ?? []).Where(p => own.Count == 0 || p.Name != PostgresConfigBuilder.RefusedLine)];
        }

        return own.Count > 0 ? own : null;
    }

    /// <summary>Whether the agent has judged the very file that is wanted; an agent that does not tell which is believed.</summary>
    private static bool IsAboutThese(PlanDraft draft, ComputeReport report) =>
        string.IsNullOrEmpty(report.ParametersHash) || string.Equals(report.ParametersHash, draft.ParametersFileHash, StringComparison.OrdinalIgnoreCase);
}
