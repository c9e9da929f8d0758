using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Peers;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Passes <c>spec.peer</c> and the role change requests to the agents, and copies the role that they report into the status. The agents
/// switch roles without the operator, which only points the Services at them (docs/decisions/0286).
/// </summary>
internal static class PeerPlan
{
    public const string Diverged = "PeerDiverged", Refused = "RoleChangeRefused";

    private const string FileKey = "peer.json", KeysFolder = "/etc/redoubt/peer", KeysVolume = "peer";
    private const string StoreAnnotation = "redoubt.dev/peer-store", FileAnnotation = "redoubt.dev/peer-file";
    private static readonly TimeSpan OrderPoll = TimeSpan.FromMilliseconds(500);

    public static bool IsPaired(PlanDraft draft) => draft.Spec.Peer is not null || draft.OldStatus.Peer?.Record is not null;

    public static bool WantsDemotion(PlanDraft draft) =>
        draft.Peer is { Role: PeerRoles.Primary } peer && draft.Spec.Demote?.Term == peer.Term;

    public static bool WantsPromotion(PlanDraft draft) =>
        draft.Spec.Promote is not null && (draft.Spec.PromoteTerm ?? TermRecord.First) == (draft.Peer?.Term ?? TermRecord.First);

    public static bool WantsRejoin(PlanDraft draft) =>
        draft is { Spec.Peer: not null, OldStatus.Peer: { Role: PeerRoles.Diverged } peer } && draft.Spec.Rejoin == peer.Term;

    /// <summary>Adds the peer file to the computes' ConfigMap.</summary>
    public static void Hand(PlanDraft draft, V1ConfigMap config)
    {
        if (IsPaired(draft))
        {
            config.Data[FileKey] = SettingsOf(draft).ToJson();
        }
    }

    /// <summary>Mounts the peer file and the keys of the peer's archive. Only a primary and its replicas get them.</summary>
    public static void AddTo(PlanDraft draft, V1Pod pod)
    {
        if (!IsPaired(draft))
        {
            return;
        }

        var (agent, store) = (pod.Spec.Containers[0], draft.Spec.Peer?.ObjectStore);
        agent.Env.Add(PodParts.Env(Variables.PeerFile, "/etc/redoubt/postgres/" + FileKey));
        pod.Metadata.WithIdentityFor(store).Annotations[StoreAnnotation] = StoreHash(draft);
        if (store is not null && ObjectStoreParts.NeedsFiles(store))
        {
            pod.Spec.Volumes = [.. pod.Spec.Volumes, ObjectStoreParts.Files(KeysVolume, store)];
            agent.VolumeMounts = [.. agent.VolumeMounts, PodParts.Mount(KeysVolume, KeysFolder, readOnly: true)];
        }
    }

    /// <summary>Whether a pod has what <see cref="AddTo"/> adds. A pod is not replaced for keys that are no longer needed.</summary>
    public static bool Fits(PlanDraft draft, V1Pod pod) =>
        pod.Metadata.Annotation(StoreAnnotation) is { } hash ? draft.Spec.Peer is null || hash == StoreHash(draft) : !IsPaired(draft);

    public static void Plan(PlanDraft draft)
    {
        var pod = draft.ComputePods.FirstOrDefault(p => p.Name() == draft.Primary);
        if (pod is not null && draft.ReportOf(pod) is { IsReachable: true, Compute.Peer: { } reported }
            && !(draft.Peer?.Record?.Term > (reported.Record?.Term ?? 0)))
        {
            Record(draft, reported);
        }

        draft.Peer = draft.Spec.Peer is null && draft.Peer?.Record is null ? null : draft.Peer;
        if (draft.Peer is { } peer)
        {
            ReportRoleChange(draft, peer);
        }

        // A change of the pod makes its kubelet renew the file now, and not within a minute.
        string? hash = pod?.Metadata.Annotation(StoreAnnotation) is null ? null : PodParts.Hash(SettingsOf(draft).ToJson());
        if (hash is not null && pod!.Metadata.Annotation(FileAnnotation) != hash)
        {
            var annotation = new Dictionary<string, string> { [FileAnnotation] = hash };
            draft.Steps.Add(new PlanStep.AnnotatePod(ObjectKey.Of(pod), annotation, "its peer file has changed"));
        }
    }

    private static string StoreHash(PlanDraft draft) => PodParts.Hash(KubernetesJson.Serialize(draft.Spec.Peer ?? new()));

    private static PeerSettings SettingsOf(PlanDraft draft)
    {
        var (spec, store, known) = (draft.Spec, draft.Spec.Peer?.ObjectStore, draft.OldStatus.Peer);
        string streams = string.Join(", ", draft.Snapshot.Streams.Select(stream => stream.Name()).Order(StringComparer.Ordinal));
        bool keepsVolume = draft.OldStatus.Restoring is null && !draft.ReservedClaims.Any();
        return new(store?.Locator(KeysFolder), store is null ? null : ObjectStoreParts.KeyFile(store, KeysFolder), known?.Record)
        {
            Demote = spec.Demote is { } demote && demote.Term == known?.Term && keepsVolume
                ? new(demote.Term, $"{draft.Cluster.Generation()}", demote.Force == true, streams.Length == 0 ? null : streams) : null,
            Promote = spec.Promote is not null && keepsVolume ? spec.PromoteTerm ?? TermRecord.First : null,
            PromotesNow = spec.Promote == "Now",
        };
    }

    private static void Record(PlanDraft draft, PeerStatus reported)
    {
        draft.Peer = reported;
        bool isPrimary = reported.Role == PeerRoles.Primary;
        if (reported.Record is not { } record)
        {
            return;
        }

        if (isPrimary)
        {
            // No term record will name a later volume of this cluster, so the status must keep the copy id and the end of following.
            draft.CopyId = record.CopyId;
            draft.Restore = draft.Restore is { Follows: true } restore ? restore.With(r => r.Follows = false) : draft.Restore;
        }

        if (isPrimary == draft.IsFollowing)
        {
            string how = record.Forced ? "without a handover" : "by a handover";
            draft.Event(isPrimary ? "Promoted" : "Demoted", $"Term {record.Term} has begun at {record.Lsn}, {how}", warning: record.Forced);
            draft.CheckAgain(TimeSpan.Zero);
        }
    }

    private static void ReportRoleChange(PlanDraft draft, PeerStatus peer)
    {
        var spec = draft.Spec;
        if (peer.Role == PeerRoles.Diverged && !WantsRejoin(draft))
        {
            draft.Problems.Add(new Problem(Diverged, $"Its peer was promoted, and {peer.DescribeUnarrived()}. "
                + $"To keep them in a snapshot and make this cluster the standby: kubectl redoubt rejoin {draft.Name} {draft.Place}"));
        }

        bool isPrimary = peer.Role == PeerRoles.Primary;
        string? refusal = peer switch
        {
            _ when new[] { spec.Demote?.Term, spec.PromoteTerm, spec.Rejoin }.Max() is { } named && named > peer.Term =>
                $"The spec names term {named}, which has not begun; write {peer.Term}, or remove the request before that term",
            { Refusal: { } why } when WantsDemotion(draft) => $"The cluster is not demoted: {why}. It is retried while spec.demote is set",
            _ when !isPrimary && spec.Demote?.Term == peer.Term => "spec.demote is set on a standby cluster; set it on the primary",
            _ when !isPrimary && spec is { Promote: not null, PromoteTerm: null } && !WantsPromotion(draft) =>
                $"spec.promote may be left from an earlier term; remove it, or confirm it with spec.promoteTerm: {peer.Term}",
            _ => null,
        };
        if (refusal is not null)
        {
            draft.Problems.Add(new Problem(Refused, refusal));
        }
        else if (WantsDemotion(draft) || (!isPrimary && WantsPromotion(draft)))
        {
            draft.Activities.Add(isPrimary ? "Handing over to the peer" : "Waiting for the end of the archive before the promotion");
            draft.CheckAgain(OrderPoll);
        }
    }
}
