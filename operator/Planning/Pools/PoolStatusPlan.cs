using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Builds the status of a pool from its finished plan.</summary>
internal static class PoolStatusPlan
{
    public const int ListedUnclaimed = 100;

    private const string Runbook = "docs/operating/deleted.md";

    public static StoragePoolStatus Build(PoolDraft draft)
    {
        var (pool, nodes) = (draft.Pool, draft.Nodes);
        var clusters = draft.ClaimsOn.SelectMany(claims => claims).Select(claim => claim.Cluster()).Distinct().ToList();
        AddCopyProblems(draft, clusters);
        var staying = nodes.FindAll(node => node.LeavesBecause is null);
        var needed = staying.Select(node => node.Name).Union(draft.ClaimsOn.Select(claims => claims.Key)).ToList();
        int answering = needed.Count(draft.View.Answers.ContainsKey);
        bool isReady = answering > 0 && answering == needed.Count;
        bool isNew = pool.Status?.Phase is null or "Creating" && !isReady;
        var shortfall = Shortfall.Worst(draft.Problems.Select(problem => Shortfall.Of(problem.Reason, problem.Message)))
            ?? (draft.Activities.Count == 0 && isReady ? null
                : Shortfall.Reconciling("Changing", string.Join("; ", draft.Activities.Take(3).DefaultIfEmpty("Starting nodes"))));
        string ready = $"{answering} of {needed.Count} nodes serve";
        var conditions = new ConditionBuilder(pool.Status?.Conditions, pool.Generation(), draft.View.Now);
        var images = nodes.Where(node => node.IsUp).Select(node => node.Pod!.GetAnnotation(NodeBuilder.ImageAnnotation)).Distinct();
        return new StoragePoolStatus
        {
            Phase = pool switch
            {
                { Metadata.DeletionTimestamp: not null } => "Deleting",
                _ when isNew => "Creating",
                _ when draft.Problems.Count > 0 => "Degraded",
                _ => shortfall is null ? "Ready" : "Changing",
            },
            Message = shortfall?.Message ?? ready,
            NodesReady = $"{nodes.Count(node => node.Answer is not null)}/{nodes.Count}",
            GatewaysReady = draft.Gateways is { } gateways ? $"{gateways.Ready}/{pool.Spec.Gateway.Instances}" : null,
            OutdatedGateways = draft.Gateways?.Outdated,
            Clusters = clusters.Count,
            Zones = [.. staying.CountBy(node => node.Zone).OrderByDescending(zone => zone.Value).Select(zone => zone.Key).Except([""])],
            Image = images.DefaultIfEmpty(draft.View.Hold?.StorageImage).ToList() is [var only] ? only : null,
            Nodes = nodes.ConvertAll(node => new PoolNodeStatus
            {
                Name = node.Name,
                Zone = node.Zone.Length == 0 ? null : node.Zone,
                State = node.LeavesBecause is not null ? "Draining" : node.Answer is null ? "Down" : "Ready",
                Copies = draft.ClaimsOn[node.Name].Count(),
            }),
            Unclaimed = draft.Unclaimed.Count == 0 ? null : [.. Listed(draft.Unclaimed)],
            ObservedGeneration = pool.Generation(),
            Conditions =
            [
                conditions.Build(ConditionTypes.Ready, isReady, isReady ? "NodesReady" : "NodesDown", ready),
                .. conditions.Build(shortfall),
            ],
        };
    }

    /// <summary>One copy of each volume comes first, because a new cluster looks here for the data of its name.</summary>
    private static IEnumerable<UnclaimedCopy> Listed(List<UnclaimedCopy> all) =>
        all.OrderBy(copy => (copy.Empty, copy.Placement)).GroupBy(copy => copy.Volume).SelectMany(copies => copies.Index())
            .OrderBy(each => each.Index).Select(each => each.Item).Take(ListedUnclaimed);

    private static void AddCopyProblems(PoolDraft draft, List<ObjectKey> clusters)
    {
        if (draft.Pool.DeletionTimestamp() is not null && clusters.Count > 0)
        {
            string some = string.Join(", ", clusters.Take(3)) + (clusters.Count > 3 ? $" and {clusters.Count - 3} more" : "");
            draft.Problems.Insert(0, draft.IsCutOff
                ? new Problem(
                    "NamespaceDeleted",
                    $"The pool is down, because it was deleted with its pods and volumes. Those volumes still hold the data of {some}: "
                    + $"keep their PoolClaims and all finalizers, and bring the pool back as {Runbook} says")
                : new Problem(
                    "InUse", $"The pool is deleted, and stays while it has copies of {some}: move them out, or take the deletion back "
                    + $"as {Runbook} says"));
        }

        if (draft.Unclaimed is [var first, ..] all)
        {
            draft.Problems.Add(new Problem(
                "UnclaimedCopies",
                $"No PoolClaim names {Plural.Of(all.Count, "copy", "copies")}, such as {first.Owner} on {first.Node}: "
                + "restore the claims, or create that cluster again. "
                + "They are kept unless spec.discard names them, which loses their data"));
        }
    }
}
