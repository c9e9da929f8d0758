using k8s.Models;
using Redoubt.Control.Replicas;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Operations;

/// <summary>A planned change of the primary. An annotation names the replica; the operator stops the primary and promotes it.</summary>
internal static class Switchover
{
    private const string Annotation = "redoubt.dev/primary";

    /// <param name="cluster">The cluster, which must not be a standby cluster.</param>
    /// <param name="asked">The name of the replica's pod, or null for the ready replica with the least lag.</param>
    public static async Task RunAsync(ClusterApi api, DatabaseCluster cluster, string? asked, Deadline deadline)
    {
        string name = cluster.Name();
        string? old = cluster.Status?.Primary;
        if (asked is not null && asked == old)
        {
            Console.WriteLine($"{asked} is the primary already");
            return;
        }

        cluster.RequireNotPaused();
        string target = Choose(cluster, asked);
        string direct = cluster.Spec.GatewayInForce() is null ? "" : "direct ";
        Console.WriteLine($"Switching {name} over from {old} to {target}; {direct}connections drop once");
        await api.PatchAsync(name, OneTimeRequest.Patch(Annotation, target));
        var wait = new Wait(deadline, $"{target} to become the primary", () => Wait.WithdrawAsync(
            api, name, c => c.Status?.Primary != target && c.GetAnnotation(Annotation) == target, OneTimeRequest.Patch(Annotation, null)));
        cluster = await wait.ForClusterAsync(api, name, c => c.Status?.Primary != old && c.Is(ConditionTypes.Ready));
        if (cluster.Status!.Primary != target)
        {
            throw new CliException($"{cluster.Status.Primary} became the primary instead of {target}. {await wait.Aftermath()}");
        }

        Console.WriteLine($"{target} is the primary");
    }

    private static string Choose(DatabaseCluster cluster, string? asked)
    {
        string name = cluster.Name();
        var replicas = cluster.Status?.ReplicaPods ?? [];
        if (replicas.Count == 0)
        {
            throw new CliException($"{name} has no replica that could take over", cluster.Spec.Replicas == 0
                ? $"add one: kubectl scale dbc {name} --replicas 1"
                : $"wait until {Advice.Of($"status {name}")} shows one.");
        }

        string known = string.Join(", ", replicas.Select(r => $"{r.Name} ({r.State})"));
        if (asked is not null)
        {
            return replicas.Any(r => r.Name == asked)
                ? asked
                : throw new CliException($"'{asked}' is not a replica of {name}", $"choose one of {known}.");
        }

        var best = ReplicaChoice.ForPromotion(
            replicas.Where(r => r.State == "ready"),
            r => new ReplicaCandidate(new ComputeReport { State = ProcessStates.Ready, ReplayLsn = r.ReplayLsn }));
        return best?.Name
            ?? throw new CliException($"{name} has no ready replica: {known}", "wait, or name one with switchover --to.");
    }
}
