using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>What pods refer to and what stands around them: identity, Secrets, configuration, Services, policies.</summary>
internal static class UpkeepPlan
{
    public static void Plan(PlanDraft draft)
    {
        var cluster = draft.Cluster;
        var options = draft.Snapshot.Options;
        draft.Apply(PolicyBuilder.ServiceAccount(cluster));
        TlsPlan.Plan(draft);
        SecretsPlan.Plan(draft);
        ParametersPlan.Plan(draft);
        draft.Apply(ServiceBuilder.Storage(cluster));
        Access.ExtraServicesPlan.Plan(draft);
        draft.Tenancy.Plan();
        draft.Apply(PolicyBuilder.StorageDisruptions(cluster, DrainPlan.MinAvailable(draft), DrainPlan.HoldsForKept(draft)));
        draft.Apply(PolicyBuilder.StorageNetwork(cluster, options.Namespace));
        draft.Apply(PolicyBuilder.ComputeNetwork(cluster, options.Namespace));
        if (draft.Spec.Monitoring.PodMonitor)
        {
            draft.Apply(PolicyBuilder.PodMonitor(cluster), optional: true);
        }
        else
        {
            Remove(draft, ResourceType.PodMonitors, draft.Name);
        }
    }

    /// <summary>Takes away what the spec does not ask for any more. Kinds that may not exist are not watched, so it is looked for only when the spec has changed, and after a failure.</summary>
    public static void Remove(PlanDraft draft, ResourceType type, string name)
    {
        if ((draft.OldStatus.ObservedGeneration is { } seen and > 0 && seen != draft.Cluster.Metadata.Generation)
            || draft.Snapshot.Refusals.Any(refusal => refusal.Subject == StepSubject.DeletionOf(type, name)))
        {
            draft.Steps.Add(new PlanStep.Delete(type, draft.Key(name), null, null, ""));
        }
    }
}
