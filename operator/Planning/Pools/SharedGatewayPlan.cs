using k8s.Models;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Gateways;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Plans the shared gateways of a pool. They run while at least one cluster uses them.</summary>
internal sealed class SharedGatewayPlan(PoolDraft draft)
{
    private const int MissesOfSilence = 2;

    private readonly List<V1Pod> _living = [.. draft.View.Gateways.Where(pod => pod.IsLiving())];

    private string Name => PoolNames.Gateways(draft.Pool.Name());

    private int Instances => draft.Pool.Spec.Gateway.Instances;

    public void Plan(string poolId)
    {
        if (draft.View.Sharers.Count == 0)
        {
            Remove("no cluster shares the gateways");
            return;
        }

        var builder = new SharedGatewayBuilder(draft);
        var services = builder.Services();
        Array.ForEach(services, draft.Apply);
        draft.Apply(draft.Builder.Budget(Name, Names.Gateway, draft.View.Machines.Count == 1 ? 0 : Instances - 1));
        draft.Apply(draft.Builder.Network(
            Name, Names.Gateway, draft.View.Sharers.Select(cluster => cluster.Namespace()), (Ports.GatewayLink, Ports.GatewayHttp),
            new() { Ports = [PolicyBuilder.Port(Ports.Postgres), PolicyBuilder.Port(Ports.GatewayBranches)] }));

        // Silent gateways leave the Service only while another one answers. Otherwise the operator itself may be cut off.
        var silent = _living.FindAll(IsSilent);
        bool hasOther = _living.Exists(pod => pod.IsReady() && Misses(pod) == 0);
        draft.Steps.AddRange(ReachabilityPlan.Marks(_living, hasOther ? silent : [], Name));

        // No gateway starts before the pool owns its Services' names, because clusters send clients there once a gateway is ready.
        int outdated = services.All(wanted => Service(wanted.Name()) is not null) ? SetOf(builder, poolId).Plan([]) : 0;
        draft.Gateways = (_living.Except(silent).Count(pod => pod.IsReady()), outdated);
        ReportHealth(silent, draft.Gateways.Value.Ready);
    }

    public void Remove(string why)
    {
        ResourceType[] policies = [ResourceType.DisruptionBudgets, ResourceType.NetworkPolicies];
        draft.Steps.AddRange(policies.Where(_ => draft.View.GatewayServices.Count > 0)
            .Select(type => new PlanStep.Delete(type, new(draft.Pool.Namespace(), Name), null, null, why)));
        draft.View.Gateways.ToList().ForEach(pod => draft.Delete(pod, why));
        draft.View.GatewayServices.ToList().ForEach(service => draft.Delete(service, why));
    }

    private GatewaySet SetOf(SharedGatewayBuilder builder, string poolId) => new(draft.View.Gateways, Instances)
    {
        Build = number => builder.Pod(number, poolId, Service(PoolNames.GatewayLinks(draft.Pool.Name()))!),
        IsLost = pod => draft.View.Machines.Any(machine => machine.Name() == pod.Spec.NodeName && !machine.IsReady()),
        IsAway = IsSilent,
        Gate = draft.Rollout,

        // No check is needed: the other gateways keep running until the replacement is ready.
        WouldBeTaken = (_, _) => true,
        Create = (pod, why, told) => draft.Steps.Add(
            new PlanStep.Create(UnhashedParts.OfPool(pod, draft.Pool.Name(), draft.View.Options), why) { Told = [told] }),
        Delete = (pod, why, told) =>
        {
            draft.Delete(pod, why, told);
            return draft.View.Refusals.All(refusal => refusal.Subject != StepSubject.DeletionOf(ResourceType.Pods, pod.Name()));
        },
    };

    private void ReportHealth(List<V1Pod> silent, int ready)
    {
        draft.Problems.AddRange(silent.Select(pod => new Problem(
            "GatewayUnreachable", $"{pod.Name()} does not answer the operator, so it wakes no cluster: check node {pod.Spec.NodeName}")));
        if (_living.Select(pod => pod.Trouble()).FirstOrDefault(trouble => trouble is not null) is var (reason, message))
        {
            draft.Problems.Add(new Problem(reason, message));
        }

        if (ready < Instances)
        {
            draft.Activities.Add($"Starting gateways ({ready} of {Instances} ready)");
        }
    }

    private V1Service? Service(string name) => draft.View.GatewayServices.FirstOrDefault(service => service.Name() == name);

    private int Misses(V1Pod pod) => draft.View.Misses.GetValueOrDefault(pod.Name());

    private bool IsSilent(V1Pod pod) => pod.IsWithdrawn() ? Misses(pod) > 0 : pod.IsReady() && Misses(pod) >= MissesOfSilence;
}
