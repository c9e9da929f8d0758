using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Upgrades;

/// <summary>
/// Reserves the new volume's claims before the pause, so that no quota, provisioner or scheduler strands a cluster that has switched. Most
/// classes provision only for a pod, so each claim gets a placeholder pod with its storage pod's resources and placement.
/// </summary>
internal static class VolumeReserve
{
    private const decimal Headroom = 1.25m, Mebibyte = 1 << 20;
    private const string CheckAnnotation = "redoubt.dev/checks-claim";

    /// <summary>Exit status of a check that has found data on the disk.</summary>
    private const int HasData = 3;

    private static readonly TimeSpan CheckTime = TimeSpan.FromMinutes(2);

    /// <returns>Whether every placeholder runs, or the pool has promised the space.</returns>
    public static bool Make(PlanDraft draft)
    {
        var cluster = VersionView.Wanted(draft);
        cluster.Spec.Bootstrap = new BootstrapSpec();
        cluster.Status = new DatabaseClusterStatus
        {
            StorageGeneration = draft.StorageGeneration + 1,
            VolumeId = VolumeChange.NextVolumeId(draft),
        };
        var next = new PlanDraft(draft.Snapshot with { Cluster = cluster });
        int running = 0;
        foreach (var copy in next.Copies)
        {
            if (copy.Claim is null)
            {
                // The claim is applied rather than created, so that the first apply after the switch removes the label.
                var claim = ClaimBuilder.Build(cluster, copy.Index, copy.Zone, next.VolumeId, Size(draft, next));
                claim.Metadata.Labels[Names.ReservedLabel] = "yes";
                DefaultHistory.Mark(draft, claim);
                draft.Apply(next.Tenancy.Target is { } pool ? new PooledClaim(claim, pool) : claim);
            }

            if (next.Tenancy.PoolOf(copy) is not null)
            {
                running += copy.Claim?.Capacity() is null ? 0 : 1;
                if (copy.Claim is PooledClaim { Stored.Status.Message: { } refusal })
                {
                    draft.Problems.Add(new Problem(TenantPlan.Unserved, $"{copy.Name} cannot be reserved: {refusal}"));
                }

                continue;
            }

            string name = string.Create(CultureInfo.InvariantCulture, $"{draft.Name}-{Names.Reserve}-{copy.Index}");
            if (draft.Snapshot.Pods.FirstOrDefault(p => p.Name() == name) is not { } pod)
            {
                draft.Create(Placeholder(next, copy, name), $"it reserves the volume of {copy.Name}");
            }
            else if (!pod.IsLiving() || draft.NodeTrouble(pod) is not null)
            {
                draft.DeletePod(pod, "it reserves nothing any more");
            }
            else if (pod.Trouble() is var (reason, message))
            {
                draft.Problems.Add(new Problem(reason, message));
            }
            else
            {
                PendingPlan.Check(draft, pod, copy.Claim);
                running += pod.Status?.Phase == "Running" ? 1 : 0;
            }
        }

        return running == next.Copies.Count;
    }

    /// <summary>Deletes the placeholders, and the claims unless the switch is still to come.</summary>
    public static void Release(PlanDraft draft, bool keepsClaims)
    {
        var claims = draft.ReservedClaims.Where(c => c.Metadata.DeletionTimestamp is null).Select(c => c.Uid()).ToList();
        foreach (var pod in draft.Snapshot.Pods.Where(p => p.Role() == Names.Reserve && !claims.Exists(uid => uid == CheckedBy(p))))
        {
            draft.DeletePod(pod, "its place is needed no longer, or by its storage pod");
        }

        if (!keepsClaims)
        {
            DeleteClaims(draft);
        }
    }

    /// <summary>
    /// Deletes the reserved claims, and returns whether a check is under way. A label from a backup may predate the switch, so a claim goes
    /// only when the old copies rule that out and a pod has found its disk empty. A pool checks its own, and an unbound one has no disk.
    /// </summary>
    public static bool DeleteClaims(PlanDraft draft)
    {
        bool isChecking = false;
        foreach (var claim in draft.ReservedClaims.Where(c => c.Metadata.DeletionTimestamp is null && SuccessorPlan.IsRuledOut(draft)))
        {
            var check = draft.Snapshot.Pods.FirstOrDefault(pod => CheckedBy(pod) == claim.Uid());
            if (claim is PooledClaim or { Spec.VolumeName: null, Status.Phase: null or "Pending" } || check?.Status?.Phase == "Running")
            {
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Claims, ObjectKey.Of(claim), claim.Uid(), null, "its upgrade has ended"));
            }
            else if (check is null)
            {
                draft.Create(Check(draft, claim), $"it checks that the disk of {claim.Name()} is empty");
                isChecking |= !draft.IsRefused(Names.Reserve);
            }
            else
            {
                isChecking |= Awaits(draft, claim, check);
            }
        }

        return isChecking;
    }

    /// <summary>The uid of the claim whose disk a pod checks; null: none.</summary>
    public static string? CheckedBy(V1Pod pod) => pod.Metadata.Annotation(CheckAnnotation);

    private static bool Awaits(PlanDraft draft, V1PersistentVolumeClaim claim, V1Pod check)
    {
        bool hasData = check.Ended()?.ExitCode == HasData;
        if (!hasData && check.Trouble() is null && draft.Waits(check.CreationTimestamp() + CheckTime - draft.Snapshot.Now))
        {
            return true;
        }

        if (!hasData && check.IsTerminal())
        {
            draft.DeletePod(check, "it has ended without an answer");
        }

        string finding = hasData ? "its disk has data, perhaps commits from after a switch that Kubernetes has forgotten"
            : $"its disk could not be checked ({check.Trouble()?.Message ?? $"see kubectl describe pod {check.Name()}"})";
        draft.Problems.Add(new Problem(
            "RetainedVolumesDiffer",
            $"{claim.Name()} was reserved for a major upgrade, and stays because {finding}. "
            + $"To delete it: kubectl {draft.Place} delete pvc {claim.Name()}"));
        return false;
    }

    /// <summary>Every copy of a new volume begins with all pages, also where the old one has them in shards.</summary>
    private static string Size(PlanDraft draft, PlanDraft next)
    {
        string size = VolumeSizes.ForNewClaim(next);
        int shards = Math.Max(draft.Spec.Storage.PageShards ?? 1, draft.OldStatus.PageLayout?.PageShards ?? 1);
        decimal? used = draft.Copies.Select(c => c.Report?.Storage?.Disk).Max(disk => (decimal?)(disk?.Total - disk?.Free));
        decimal needed = shards * Math.Min(used * Headroom ?? decimal.MaxValue, VolumeSizes.Of(size));
        return needed > VolumeSizes.Of(size) ? VolumeSizes.Text(Math.Ceiling(needed / Mebibyte) * Mebibyte) : size;
    }

    /// <summary>A pod that runs only if no storage process has ever used the claim.</summary>
    private static V1Pod Check(PlanDraft draft, V1PersistentVolumeClaim claim)
    {
        var pod = Idle(draft, draft.Copies[0], $"{claim.Name()}-check");
        var spec = pod.Spec;
        pod.SetAnnotation(CheckAnnotation, claim.Uid());
        spec.Volumes[0].PersistentVolumeClaim.ClaimName = claim.Name();
        spec.RestartPolicy = "Never";
        string script = $"[ ! -e {StoragePodBuilder.DataDir} ] || exit {HasData}";
        spec.InitContainers = [spec.Containers[0] with { Name = "check", Command = ["/bin/sh", "-c", script] }];

        // The pod has no placement rules, because it must run wherever the disk is.
        (spec.Affinity, spec.TopologySpreadConstraints) = (null, null);
        return pod;
    }

    /// <summary>The storage pod of a copy with only its claim, and a process that does nothing.</summary>
    private static V1Pod Idle(PlanDraft volume, CopyState copy, string name)
    {
        var pod = StoragePodBuilder.Build(
            volume.Cluster, volume.Snapshot.Options.RunAsUser, copy.Index, copy.Zone, volume.VolumeId, volume.StorageImage);
        var (spec, storage) = (pod.Spec, pod.Spec.Containers[0]);
        pod.Metadata = Owners.Owned(volume.Cluster, name, Names.Reserve);
        PodMetadataPlan.Put(volume.Cluster, pod.Metadata);
        (spec.Hostname, spec.Subdomain, spec.InitContainers, spec.TerminationGracePeriodSeconds) = (null, null, null, 1);
        spec.Volumes = [spec.Volumes[0]];
        spec.Containers =
        [
            PodParts.Container(volume.Cluster) with
            {
                Name = Names.Reserve,
                Image = storage.Image,
                Command = ["sleep", "infinity"],
                Env = [],
                Resources = storage.Resources,
                VolumeMounts = [storage.VolumeMounts[0]],
            },
        ];
        return pod;
    }

    private static V1Pod Placeholder(PlanDraft next, CopyState copy, string name)
    {
        var pod = Idle(next, copy, name);

        // Placeholders avoid each other as the storage pods will, because a local volume stays on its first node.
        var apart = pod.Spec.Affinity.PodAntiAffinity;
        var own = apart.RequiredDuringSchedulingIgnoredDuringExecution is [var required, ..] && next.Spec.Storage.AntiAffinity == "Required"
            ? required : apart.PreferredDuringSchedulingIgnoredDuringExecution[0].PodAffinityTerm;
        own.LabelSelector = new V1LabelSelector
        {
            MatchLabels = Names.Selector(next.Name),
            MatchExpressions = [new() { Key = Names.RoleLabel, OperatorProperty = "In", Values = [Names.Storage, Names.Reserve] }],
        };
        return pod;
    }
}
