using k8s;
using k8s.Models;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>Finds what a rollout would change in a cluster, also where the plan replaces other pods first.</summary>
internal static class ClusterSurvey
{
    /// <summary>The storage image that the cluster runs. A status of release 0.4.0 lacks it, so the pods or the pool tell it.</summary>
    public static string? RunningStorageImage(PlanDraft draft) => draft.OldStatus.StorageImage
        ?? OwnStoragePods(draft).FirstOrDefault()?.Container(Names.Storage).Image
        ?? (draft.Spec.Images.Storage is null && draft.Tenancy.OutdatedPool is { Spec.Image: null } pool ? pool.Status?.Image : null);

    /// <summary>Notes a new storage image. Without a pod of its own to compare, as in a pool, the status tells that it is new.</summary>
    public static void NoteStorageImage(PlanDraft draft, bool hasOutdatedPods)
    {
        if (RunningStorageImage(draft) is { } runs && runs != draft.StorageImage && (hasOutdatedPods || !OwnStoragePods(draft).Any()))
        {
            draft.Rollout.NoteStorageImage(draft.StorageImage, isDefault: draft.Spec.Images.Storage is null);
        }
    }

    /// <param name="next">The images of <see cref="PlanDraft.NextCompute"/>, which are the old ones until storage is up to date.</param>
    public static void NoteComputes(PlanDraft draft, ComputeImages next)
    {
        var last = draft.FailedComputeImage is null && draft.Snapshot.Hold is null ? draft.ComputeImages : next;
        var primary = draft.ComputePods.LastOrDefault(pod => pod.IsLiving());
        var replicas = draft.Replicas.Where(pod => pod.IsLiving()).ToList();
        List<V1Pod> living = primary is null ? replicas : [primary, .. replicas];
        var outdated = living.FindAll(pod => next != last || !draft.IsCurrentCompute(pod, draft.NextCompute!));
        draft.Rollout.Holds(outdated);
        if (draft.OldComputeImages is { } runs && runs != last && (outdated.Count > 0 || primary is null))
        {
            bool isOwnNew = (runs.Agent ?? runs.Postgres) != (last.Agent ?? last.Postgres);
            string image = runs.Postgres == last.Postgres ? last.Agent ?? last.Postgres : last.Postgres;
            draft.Rollout.NoteComputeImage(image, isDefault: isOwnNew && draft.Spec.Images.Compute is null);
        }

        foreach (var pod in living)
        {
            if ((pod == primary ? ParametersPlan.PrimaryRestart(draft, pod) : ReplicaPlan.OwnRestart(draft, pod)) is { } parameters)
            {
                draft.Rollout.NoteRestart(pod, parameters);
            }
        }
    }

    /// <summary>A hash of all that makes a pod outdated. The pods' names, zones and volume are left out.</summary>
    public static string HashPods(PlanDraft draft)
    {
        long? user = draft.Snapshot.Options.RunAsUser;
        var storage = StoragePodBuilder.Build(draft.Cluster, user, 0, null, "", draft.StorageImage);
        var compute = ComputePodBuilder.Build(draft.Cluster, user, 0, "", draft.ComputeImages, certificate: draft.ServerCertificate);
        object?[] parts =
        [
            storage.GetAnnotation(Names.SpecHashAnnotation), compute.GetAnnotation(Names.SpecHashAnnotation), draft.Spec.Gateway?.Resources,
            draft.Spec.Settings, draft.Spec.Peer, draft.Spec.Export?.SecretName, draft.Tenancy.AreNodesCurrent,
            draft.Spec.Monitoring.CustomQueriesConfigMap, draft.Spec.Monitoring.CustomQueriesSecret,
        ];
        return PodParts.Hash(KubernetesJson.Serialize(parts));
    }

    /// <summary>
    /// The pods that may be replaced although the rollout waits. With another archive, a repaired copy would disagree with the others. With
    /// another server certificate, the clients' Secrets already have the new CA. With another CA for clients, or other Secrets for the
    /// passwords, a compute would go on admitting whom the spec no longer does.
    /// </summary>
    public static RolloutScope UrgentScope(PlanDraft draft)
    {
        var servers = draft.ComputePods.Concat(draft.Replicas).Concat(draft.Gateways).Where(draft.IsUp);
        if (draft.NextCompute is not null && servers.Any(pod => CertificateOf(pod) != draft.ServerCertificate))
        {
            return RolloutScope.Everything;
        }

        // An import or export is a command that somebody waits for, and even its cancellation needs a pod that has its Secret.
        if (draft.Import.Order is not null)
        {
            return RolloutScope.Everything;
        }

        var computes = draft.ComputePods.Concat(draft.Replicas).Where(draft.IsUp);
        if (draft.NextCompute is { } next && computes.Any(pod => !AccessSecretsOf(pod).SequenceEqual(AccessSecretsOf(next))))
        {
            return RolloutScope.Everything;
        }

        return ArchiveDrainPlan.Outdated(draft).Any() ? RolloutScope.Storage : RolloutScope.Nothing;
    }

    private static IEnumerable<V1Pod> OwnStoragePods(PlanDraft draft) =>
        draft.Copies.Select(copy => copy.Pod).OfType<V1Pod>().Where(pod => pod is not TenantPod && !pod.IsTerminal());

    /// <summary>The Secrets from which a compute pod takes the passwords and the clients' CA.</summary>
    private static IEnumerable<string?> AccessSecretsOf(V1Pod pod) =>
    [
        .. pod.Spec.Volumes.Where(volume => volume.Name is "superuser" or "app" or "roles").Select(volume => volume.Secret.SecretName),
        pod.Spec.Volumes.First(volume => volume.Name == "server-tls").Projected?.Sources[1].Secret.Name,
    ];

    /// <summary>The Secret with the certificate that a pod shows its clients; null: the cluster's own, which has other keys.</summary>
    private static string? CertificateOf(V1Pod pod)
    {
        var volume = pod.Spec.Volumes.First(volume => volume.Name == "server-tls");
        var projected = volume.Projected?.Sources[0].Secret;
        var items = projected?.Items ?? volume.Secret.Items;
        return items.Any(item => item.Key == TlsIdentity.CertificateFile) ? projected?.Name ?? volume.Secret.SecretName : null;
    }
}
