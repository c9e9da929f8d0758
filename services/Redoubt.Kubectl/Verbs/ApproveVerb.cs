using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Operations;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>approve</c>: writes the id of a cluster's pending rollout into an annotation, which approves no later change.</summary>
internal sealed class ApproveVerb : VerbSet
{
    private readonly Option<bool> _now = SharedOptions.Flag("--now", "Wait neither for the maintenance window nor for other clusters.");

    public ApproveVerb() => Add(Listing.Availability, "Approve a pending rolling update", new Verb(
        "approve", "Approve the rolling update that is pending now.", "shop --now")
        .With(_now)
        .Explain("status shows what is pending. A later change needs another approval. It does not wait for the new pods.")
        .Runs<KubernetesCall>(ApproveAsync));

    private async Task ApproveAsync(KubernetesCall call)
    {
        var cluster = await call.ClusterAsync();
        var api = await call.ApiAsync();
        string name = cluster.Name();
        cluster.RequireNotPaused();

        // Just after an edit, the status does not show yet what the edit needs.
        var wait = new Wait(call.Deadline, $"the operator to apply the spec of {name}", "Nothing is approved.");
        cluster = await wait.ForClusterAsync(api, name, c => c.Status?.ObservedGeneration == c.Generation()
            && (c.Status?.Rollout is not null || !c.Is(ConditionTypes.Reconciling)));
        if (cluster.Status!.Rollout is not { Phase: RolloutStatus.Pending } pending)
        {
            Console.WriteLine(cluster.Status.Rollout?.Message ?? $"{name} has no pending rolling update.");
            return;
        }

        if (pending.Id is null)
        {
            throw new CliException(pending.Message!, "the status of the pool says how to begin its update.");
        }

        bool now = call.Value(_now);
        if (!now && cluster.Spec.Maintenance?.Approval != MaintenanceSpec.ApprovalRequired)
        {
            throw new CliException($"{name} needs no approval", $"to begin its update at once: {Advice.Of($"approve {name} --now")}");
        }

        string annotation = now ? RolloutStatus.ApproveNowAnnotation : RolloutStatus.ApproveAnnotation;
        await api.PatchAsync(name, OneTimeRequest.Patch(annotation, pending.Id));
        wait = new Wait(call.Deadline, $"the operator to see the approval of {name}", "The approval stays.");
        cluster = await wait.ForClusterAsync(api, name, c => c.Status?.Rollout is not { Phase: RolloutStatus.Pending } rollout
            || rollout.Id != pending.Id || (!now && rollout.Reason != RolloutReasons.AwaitingApproval));
        if (cluster.Status?.Rollout is { Phase: RolloutStatus.Pending } later && later.Id != pending.Id)
        {
            throw new CliException($"{name} has changed again, and that is not approved", $"see {Advice.Of($"status {name}")}");
        }

        Console.WriteLine($"Approved {pending.Id}. {cluster.Status?.Rollout?.Message ?? "The rolling update is done"}");
    }
}
