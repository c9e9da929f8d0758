using System.Text;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>The plan of a branch while it is being made. Each part of the planner reads the view and adds its results here.</summary>
internal sealed class BranchDraft(BranchView view)
{
    /// <summary>The longest delay before the next plan. A limit is needed because timers accept at most 49 days.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    public BranchView View => view;

    public DatabaseBranch Branch => view.Branch;

    public DatabaseBranchSpec Spec => Branch.Spec;

    public string Name => Branch.Metadata.Name;

    /// <summary>Valid only in the parts of the plan that run while the cluster exists.</summary>
    public DatabaseCluster Cluster => view.Cluster!;

    public DatabaseBranchStatus Old { get; } = VolumeProof.TrustedStatus(view.Branch);

    public DatabaseBranchStatus Status { get; set; } = VolumeProof.TrustedStatus(view.Branch) with { Refusal = null, Pod = null };

    public List<PlanStep> Steps { get; } = [];

    public List<PlannedEvent> Events { get; } = [];

    /// <summary>What is wrong, whether or not the branch serves.</summary>
    public List<Problem> Problems { get; } = [];

    /// <summary>The first reason found why the branch is not ready, or null.</summary>
    public (string Phase, string Reason, string Message)? Obstacle { get; private set; }

    /// <summary>The phase of a branch that is ready.</summary>
    public string Activity { get; set; } = BranchPhases.Sleeping;

    public StorageCall? Call { get; private set; }

    public bool NeedsScript { get; set; }

    public string? Stopping { get; set; }

    public TimeSpan? CheckAgainAfter { get; private set; }

    /// <summary>The branch's own pods, oldest first.</summary>
    public IReadOnlyList<V1Pod> Pods { get; } =
        [.. view.Pods.Where(p => Owners.Include(p.Metadata, view.Branch)).OrderBy(BranchBuilder.GenerationOf)];

    /// <summary>The advice that tells a user how to reset the branch.</summary>
    public string ResetAdvice =>
        $"kubectl redoubt branch reset {Name} -n {Branch.Metadata.NamespaceProperty}, or a new value in spec.reset";

    /// <summary>The cluster as the arguments of a kubectl command.</summary>
    public string ClusterArguments =>
        Branch.IsCrossNamespace() ? $"{Branch.ClusterName()} -n {Branch.ClusterNamespace()}" : Branch.ClusterName();

    public static string? Text(V1Secret? secret, string key) =>
        secret?.Data is { } data && data.TryGetValue(key, out byte[]? value) && value.Length > 0 ? Encoding.UTF8.GetString(value) : null;

    public V1Secret? Secret(string name) => view.Secrets.FirstOrDefault(s => s.Metadata.Name == name && IsOwn(s));

    public V1Secret? VolumeSecret(string volume) => Secret(BranchNames.VolumeSecret(Name, volume));

    /// <summary>Whether a Secret with the branch's label has come from a backup, which drops owners.</summary>
    public bool IsRestored(V1Secret secret) => secret.Metadata.OwnerReferences is null or []
        && secret.Metadata.Label(BranchNames.ClusterLabel) == BranchNames.ClusterLabelOf(Branch);

    public bool IsOwn(V1Secret secret) => Owners.Include(secret.Metadata, Branch) || (Old.CreatedAt is not null && IsRestored(secret));

    public V1Secret? ClusterSecret(string name) => view.ClusterSecrets.FirstOrDefault(s => s.Metadata.Name == name);

    public void NotReady(string phase, string reason, string message) => Obstacle ??= (phase, reason, message);

    /// <summary>Like <see cref="NotReady"/>, for a problem that a person has to fix.</summary>
    public void Fail(string phase, string reason, string message)
    {
        NotReady(phase, reason, message);
        Problems.Add(new Problem(reason, message));
    }

    /// <summary>Refuses clients and stops the pod. Clients read the reason before they authenticate, so it must name no data.</summary>
    public void Refuse(string why) => Status = Status with { Refusal = Status.Refusal ?? $"{why}; see kubectl describe dbb {Name}" };

    /// <summary>Requests a storage call. Only the first request of a plan is made.</summary>
    /// <returns>The result of the last such call, or null if there is none yet.</returns>
    public CallResult? Ask(StorageCall call)
    {
        Call ??= call;
        return ResultOf(call);
    }

    public CallResult? ResultOf(StorageCall call) => view.Result?.Subject == call.Subject ? view.Result : null;

    /// <summary>Creates a Secret, or brings the one that was read up to date.</summary>
    public void Put(V1Secret secret) => Steps.Add(Secret(secret.Metadata.Name) is { } read
        ? new PlanStep.Apply(secret) { Read = read.Metadata }
        : new PlanStep.Create(secret, "the branch needs it"));

    public void DeletePod(V1Pod pod, string why)
    {
        if (!pod.IsTerminating())
        {
            Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Metadata.Uid, null, why));
        }
    }

    /// <summary>Returns whether any time is left, and if so schedules the next plan for its end.</summary>
    public bool Waits(TimeSpan? left)
    {
        if (left is not { Ticks: > 0 } rest)
        {
            return false;
        }

        CheckAgainAfter = Durations.Min(rest, CheckAgainAfter ?? LongestWait);
        return true;
    }
}
