using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Planning.Tenants;

namespace Redoubt.Operator.Planning.Origins;

/// <summary>
/// Holds back a cluster without claims while its pool or archive may have earlier data of its name. After a lost namespace, a manifest from
/// Git would otherwise bring back an empty database, or the cluster's initial state, and look healthy.
/// </summary>
internal static class StartOverPlan
{
    public const string DataExists = "EarlierDataExists";

    /// <summary>The user's order to use the unclaimed copies of a volume. The value is its id.</summary>
    public const string AdoptVolume = "redoubt.dev/adopt-volume";

    /// <summary>Poll interval: no plan of a cluster is triggered when a pool's nodes start or its unclaimed copies change.</summary>
    private static readonly TimeSpan PoolPeriod = TimeSpan.FromSeconds(2);

    /// <returns>Whether the rest of the plan waits.</returns>
    public static bool Waits(PlanDraft draft)
    {
        bool isNew = draft is { Snapshot.Claims.Count: 0, WasOpened: false, StorageGeneration: 1, OldStatus.Restore: null };
        if (isNew && draft.Cluster.GetAnnotation(EarlierArchive.StartOver) != "yes")
        {
            return WaitsForPool(draft) || WaitsForArchive(draft);
        }

        foreach (var pod in draft.Snapshot.Pods.Where(pod => pod.Role() == Names.Restore && pod.Name() == Names.ArchiveCheck(draft.Name)))
        {
            draft.DeletePod(pod, "the cluster has started");
        }

        return false;
    }

    private static string Anew(PlanDraft draft) => $"To start without that data: {Consent(draft)}";

    private static string Consent(PlanDraft draft) => $"kubectl {draft.Place} annotate dbc {draft.Name} {EarlierArchive.StartOver}=yes";

    private static bool WaitsForArchive(PlanDraft draft)
    {
        if (draft.Spec.ObjectStore is not { } store || EarlierArchive.IsIrrelevantTo(draft.Spec, store))
        {
            return false;
        }

        var wanted = ObjectStoreParts.Finder(
            draft.Cluster, new RestoreSpec { ObjectStore = store }, draft.Snapshot.Options.RunAsUser, draft.StorageImage,
            earlierOf: draft.Name);
        var search = new FinderPlan.Search(
            wanted, "spec.objectStore", "ArchiveUnchecked", $"Whether the archive has the data of an earlier {draft.Name} is not known yet",
            $"The operator keeps retrying; fix the object store or spec.objectStore. {Anew(draft)}", Blocks: true);
        if (FinderPlan.Ask(draft, search, EarlierArchive.TryParse) is not { } found)
        {
            draft.Activities.Add($"Looking for an earlier {draft.Name} in the archive");
            return true;
        }

        if (found.LackedBy(draft.Spec.Bootstrap) is not { } held)
        {
            return false;
        }

        string? field = OriginRecord.Field(draft.Spec);
        var (advice, volume, isChoice) = found.Advice();
        string removal = field is null ? "" : $$"""{"op":"remove","path":"/spec/bootstrap/{{field}}"},""";
        string patch = $$$"""[{{{removal}}}{"op":"add","path":"/spec/bootstrap/restore","value":{"volumeId":"{{{volume}}}"}},"""
            + """{"op":"copy","from":"/spec/objectStore","path":"/spec/bootstrap/restore/objectStore"}]""";
        draft.Problems.Add(new Problem(
            DataExists,
            $"The cluster would {(field is null ? "be empty" : $"begin with spec.bootstrap.{field}")}, but {store.Url} holds {held}. "
            + $"{advice}: kubectl {draft.Place} patch dbc {draft.Name} --field-manager restore --type json -p '{patch}'"
            + $"{(isChoice ? $" && {Consent(draft)}" : "")}. {Anew(draft)}",
            Blocks: true));
        return true;
    }

    private static bool WaitsForPool(PlanDraft draft)
    {
        if (draft.Tenancy.Obstacle is not null
            || draft.Snapshot.Pools.FirstOrDefault(pool => Runtime.ObjectKey.Of(pool) == draft.Tenancy.Wanted)?.Status is not { } status)
        {
            return false;
        }

        var unclaimed = status.Unclaimed ?? [];
        var own = unclaimed.Where(copy => copy.Empty != true && GenerationOf(copy) > 0).ToList();

        // The list may lack copies, so it does not prove their number. The default could differ from it, once the pool has grown.
        if (!draft.Snapshot.HasDefaultCopies
            && own.FindAll(copy => copy.Volume == draft.Cluster.GetAnnotation(AdoptVolume)) is [_, ..] chosen)
        {
            Claim(draft, chosen, status);
        }
        else if (own.Count > 0)
        {
            var latest = own.Where(copy => GenerationOf(copy) == own.Max(GenerationOf)).Select(copy => copy.Volume).Distinct();
            string commands = string.Join(
                ", or ", latest.Select(id => $"kubectl {draft.Place} annotate dbc {draft.Name} --overwrite {AdoptVolume}={id}"));
            draft.Problems.Add(new Problem(
                DataExists,
                $"StoragePool {draft.Tenancy.Wanted} holds the data of an earlier {draft.Name}, whose PoolClaims are gone. "
                + $"To go on with it, write its version and its spec.storage.copies into this cluster, and run: {commands}. {Anew(draft)}",
                Blocks: true));
        }
        else if (status.Nodes!.Count(node => node.State == "Down") >= draft.Shape.Copies
            || unclaimed.DistinctBy(copy => copy.Volume).Count() >= PoolStatusPlan.ListedUnclaimed)
        {
            string unknown = $"StoragePool {draft.Tenancy.Wanted} cannot tell yet whether it has the data of an earlier {draft.Name}";
            draft.Problems.Add(new Problem(TenantPlan.Refused, $"{unknown}: {status.Message}. {Anew(draft)}", Blocks: true)
            {
                IsTransient = true,
            });
        }
        else
        {
            return false;
        }

        return draft.Waits(PoolPeriod);

        int GenerationOf(UnclaimedCopy copy) =>
            copy.Owner.Split('/') is [var ns, var name] && ns == draft.Cluster.Namespace() ? Names.StorageGeneration(draft.Name, name) : 0;
    }

    /// <summary>The pool leads each claim to the copy that was made for its name. They are then adopted as retained claims are.</summary>
    private static void Claim(PlanDraft draft, List<UnclaimedCopy> copies, StoragePoolStatus pool)
    {
        draft.Activities.Add($"Claiming volume {copies[0].Volume}");
        foreach (var copy in copies.OrderBy(copy => CopyDisks.NumberOf(copy.Owner)).DistinctBy(copy => CopyDisks.FirstName(copy.Owner)))
        {
            int index = int.Parse(CopyDisks.FirstName(copy.Owner).Split('-')[^1], CultureInfo.InvariantCulture);
            string? zone = pool.Nodes!.FirstOrDefault(node => node.Name == copy.Node)?.Zone;
            var claim = ClaimBuilder.Build(draft.Cluster, index, zone, copy.Volume, VolumeSizes.ForNewClaim(draft));
            claim.Metadata.Name = copy.Owner.Split('/')[1];
            DefaultHistory.Mark(draft, claim);
            draft.Create(new PooledClaim(claim, draft.Tenancy.Wanted!.Value), "the pool has its copy");
        }
    }
}
