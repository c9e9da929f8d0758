using System.Text;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Upgrades;

/// <summary>Plans the job of a major upgrade: a pod that upgrades a temporary branch, with its Secret, budget and policy.</summary>
internal static class UpgradeJob
{
    /// <summary>The status port is not named <c>http</c>, so that the PodMonitor does not scrape the job as a primary.</summary>
    private const string Port = "status";

    private static readonly string[] UnusedVariables = [Variables.RoleFile, Variables.DeclaredFile, Variables.RolePasswordsDir];

    public static string BranchName(string volume) => $"redoubt-upgrade-{volume[..8]}";

    /// <summary>The pod of the branch in the status. Null if there is none, or it is being deleted.</summary>
    public static V1Pod? Pod(PlanDraft draft) => draft.Snapshot.Pods.FirstOrDefault(
        p => p.Role() == Names.Upgrade && !p.IsTerminating() && p.Metadata.Label(Names.VolumeLabel) == draft.Upgrade?.BranchVolumeId);

    /// <summary>The job's report, or a failure if its pod has ended or is lost; null until it answers.</summary>
    public static UpgradeReport? Report(PlanDraft draft, V1Pod pod)
    {
        var compute = draft.ReportOf(pod)?.Compute;

        // A branch inherits the report of the cluster's last upgrade, so a finished upgrade to another version is ignored.
        compute = compute?.Upgrade is { Stage: UpgradeStages.Done } done && done.To != draft.Upgrade!.To ? null : compute;
        string? failure = pod.IsTerminal() ? Endings.OfUpgrade(pod, compute)
            : draft.NodeTrouble(pod) is { } trouble && !draft.Answers(pod) ? $"its pod is lost: {trouble}"
            : null;
        return failure is null || compute?.Upgrade?.Stage == UpgradeStages.Failed ? compute?.Upgrade
            : new UpgradeReport { Stage = UpgradeStages.Failed, Failure = failure };
    }

    public static void Start(PlanDraft draft, UpgradeStatus status)
    {
        string volume = status.BranchVolumeId!, name = $"{draft.Name}-upgrade-{volume[..8]}";
        draft.Apply(Policy(draft));
        draft.Apply(Budget(draft));
        if (draft.Snapshot.Secrets.Any(s => s.Name() == name) || CreateCertificate(draft, name, volume))
        {
            var pod = Build(draft, status, name);
            SuccessorParts.AvoidSilentNodes(draft, pod);
            draft.Create(pod, $"it upgrades a branch to PostgreSQL {status.To}");
        }
    }

    /// <summary>Deletes all jobs except the one for the branch volume <paramref name="kept"/>, which may be null.</summary>
    public static void Sweep(PlanDraft draft, string? kept)
    {
        const string Why = "its upgrade has ended";
        bool IsOver(V1ObjectMeta of) => of.Label(Names.RoleLabel) == Names.Upgrade && of.Label(Names.VolumeLabel) != kept;
        foreach (var pod in draft.Snapshot.Pods.Where(p => IsOver(p.Metadata)))
        {
            draft.DeletePod(pod, Why);
        }

        // The Secret is deleted last, so after an interruption it shows that there is still something to clean up.
        foreach (var secret in draft.Snapshot.Secrets.Where(s => IsOver(s.Metadata)))
        {
            if (kept is null)
            {
                draft.Steps.Add(new PlanStep.Delete(ResourceType.NetworkPolicies, ObjectKey.Of(Policy(draft)), null, null, ""));
                draft.Steps.Add(new PlanStep.Delete(ResourceType.DisruptionBudgets, ObjectKey.Of(Budget(draft)), null, null, ""));
            }

            draft.Steps.Add(new PlanStep.Delete(ResourceType.Secrets, ObjectKey.Of(secret), secret.Uid(), null, Why));
        }
    }

    /// <summary>Only the operator reaches the job. Storage admits it as any pod of the cluster.</summary>
    private static V1NetworkPolicy Policy(PlanDraft draft) => PolicyBuilder.Ingress(
        Owners.Owned(draft.Cluster, $"{draft.Name}.{Names.Upgrade}", Names.Upgrade),
        new V1LabelSelector { MatchLabels = Names.Selector(draft.Name, Names.Upgrade) },
        PolicyBuilder.From(Ports.ComputeHttp, PolicyBuilder.Operator(draft.Snapshot.Options.Namespace)));

    /// <summary>Protects the job from eviction: it would have to begin again, while clients may be waiting for it.</summary>
    private static V1PodDisruptionBudget Budget(PlanDraft draft) => new()
    {
        Metadata = Owners.Owned(draft.Cluster, $"{draft.Name}.{Names.Upgrade}", Names.Upgrade),
        Spec = new V1PodDisruptionBudgetSpec
        {
            MinAvailable = draft.Drains.HasOneNode ? 0 : 1,
            Selector = new V1LabelSelector { MatchLabels = Names.Selector(draft.Name, Names.Upgrade) },
        },
    };

    private static V1ObjectMeta Metadata(PlanDraft draft, string name, string volume)
    {
        var metadata = Owners.Owned(draft.Cluster, name, Names.Upgrade);
        metadata.Labels[Names.VolumeLabel] = volume;
        return metadata;
    }

    /// <summary>The certificate opens only the branch, so the job cannot write to the cluster's volume.</summary>
    private static bool CreateCertificate(PlanDraft draft, string name, string volume)
    {
        string Text(string secret, string key) => draft.Snapshot.Secrets.FirstOrDefault(s => s.Name() == secret)?.Data is { } data
            && data.TryGetValue(key, out byte[]? value) ? Encoding.UTF8.GetString(value) : "";
        string authority = Names.AuthoritySecret(draft.Name);
        try
        {
            var issued = draft.Snapshot.NewBranchCertificate(
                new IssuedCertificate(Text(authority, TlsIdentity.CertificateFile), Text(authority, TlsIdentity.KeyFile)), volume,
                draft.VolumeId);
            var files = new Dictionary<string, string>
            {
                [TlsIdentity.AuthoritiesFile] = Text(Names.TlsSecret(draft.Name, draft.StorageGeneration), TlsIdentity.AuthoritiesFile),
                [TlsIdentity.CertificateFile] = issued.Certificate,
                [TlsIdentity.KeyFile] = issued.Key,
            };
            var data = files.ToDictionary(f => f.Key, f => Encoding.UTF8.GetBytes(f.Value));
            draft.Create(new V1Secret { Metadata = Metadata(draft, name, volume), Type = "Opaque", Data = data }, "the upgrade needs it");
            return true;
        }
        catch (TlsFilesException e)
        {
            draft.Problems.Add(new Problem("AuthorityDamaged", $"Secret {authority} is invalid ({e.Message}); delete it to get a new one"));
            return false;
        }
    }

    /// <summary>A compute pod of the new version, with the cluster's parameters and its pod template without sidecars.</summary>
    private static V1Pod Build(PlanDraft draft, UpgradeStatus status, string name)
    {
        var (cluster, options, volume) = (VersionView.Wanted(draft), draft.Snapshot.Options, status.BranchVolumeId!);
        (cluster.Spec.Bootstrap, cluster.Status!.Restore) = (new BootstrapSpec(), null);
        var pod = ComputePodBuilder.Build(
            cluster, options.RunAsUser, 0, volume, ComputeImages.Wanted(cluster.Spec, options), certificate: draft.ServerCertificate);
        var (spec, container) = (pod.Spec, pod.Spec.Containers[0]);
        pod.Metadata = Metadata(draft, name, volume);
        PodMetadataPlan.Put(cluster, pod.Metadata);

        // Rules about other pods are meant for the cluster's own, and could leave this one without a node.
        (spec.Containers, spec.TerminationGracePeriodSeconds, spec.TopologySpreadConstraints) = ([container], 5, null);
        spec.Affinity = spec.Affinity?.NodeAffinity is { } nodes ? new V1Affinity { NodeAffinity = nodes } : null;
        var tls = PodParts.SecretFiles("tls", name, TlsIdentity.AuthoritiesFile, TlsIdentity.CertificateFile, TlsIdentity.KeyFile);
        spec.Volumes = [.. spec.Volumes.Select(v => v.Name == tls.Name ? tls : v)];
        container.Ports = [new V1ContainerPort { Name = Port, ContainerPort = Ports.ComputeHttp, Protocol = "TCP" }];
        (container.StartupProbe.HttpGet.Port, container.LivenessProbe.HttpGet.Port, container.ReadinessProbe) = (Port, Port, null);
        container.Env = [.. container.Env.Where(e => !UnusedVariables.Contains(e.Name))];
        container.Env.Add(PodParts.Env(Variables.Branch, BranchName(volume)));

        int from = draft.Spec.Postgres.Version;
        OldPrograms.AddTo(pod, cluster, from, draft.LastGoodComputeImages ?? draft.ComputeImages, new UpgradeEnvironment
        {
            OldBin = OldPrograms.Bin(from),
            Only = true,
            Rehearses = status.Phase == UpgradePhases.Rehearsing,
            Superuser = status.Superuser,
            CharIsSigned = status.CharIsSigned,
        });
        return pod;
    }
}
