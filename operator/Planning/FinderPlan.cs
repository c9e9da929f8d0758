using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>The pod that finds a moment in an archive, until it has an answer: the operator has no keys of stores.</summary>
internal static class FinderPlan
{
    private const string Begin = "The recovery target has not been found yet";
    private static readonly TimeSpan AgainAfter = TimeSpan.FromSeconds(10);

    /// <param name="draft">The plan.</param>
    /// <param name="restore">What is looked for.</param>
    /// <param name="blocks">Whether the cluster cannot get on without.</param>
    /// <returns>Null while there is no answer; the plan says why.</returns>
    public static LocatedTarget? Find(PlanDraft draft, RestoreSpec restore, bool blocks)
    {
        string field = PeerPlan.WantsRejoin(draft) ? "spec.peer" : blocks || draft.IsFollowing ? "spec.bootstrap.restore" : "spec.restoreTo";
        var pod = draft.Snapshot.Pods.FirstOrDefault(p => p.Role() == Names.Restore);
        var wanted = ObjectStoreParts.Finder(
            draft.Cluster, restore, draft.Snapshot.Options.RunAsUser, draft.StorageImage, blocks ? null : Proof(draft, pod));
        draft.Activities.Add("Looking for the recovery target in the archive");
        string end = $"The operator keeps retrying; fix the object store or {field}";
        var found = Ask(draft, new Search(wanted, field, RestorePlan.Failed, Begin, end, blocks), LocatedTarget.TryParse);
        if (found?.Warning is { } warning && (blocks || !draft.IsFollowing))
        {
            draft.Event("BackupUnverified", $"Check the restored rows: {warning}", warning: true);
        }

        return found;
    }

    /// <summary>Runs a search until its pod ends with a message that <paramref name="parse"/> takes.</summary>
    /// <returns>Null while there is no answer; the plan says why.</returns>
    public static T? Ask<T>(PlanDraft draft, Search search, Func<string?, T?> parse)
        where T : class
    {
        var (wanted, field, reason, begin, end, blocks) = search;
        var pod = draft.Snapshot.Pods.FirstOrDefault(p => p.Role() == Names.Restore && p.Name() == wanted.Name());
        if (pod?.IsTerminal() != true && draft.OldStatus.ObservedGeneration == draft.Cluster.Metadata.Generation
            && draft.OldStatus.Conditions?.FirstOrDefault(c => c.Type == ConditionTypes.ArchiveSearchFailed && c.Reason == reason) is { } before)
        {
            // Until the next answer the last one holds.
            draft.Problems.Add(draft.FailedSearch = new Problem(reason, before.Message, blocks));
        }

        if (pod is null)
        {
            draft.Create(wanted, "it searches the archive");
        }
        else if (pod.IsTerminating())
        {
            // Its successor has the same name.
        }
        else if (!PlanDraft.IsCurrent(pod, wanted))
        {
            draft.DeletePod(pod, $"{field} has changed");
        }
        else if (pod.Trouble() is { } trouble)
        {
            draft.Problems.Add(new Problem(trouble.Reason, trouble.Message, blocks));
        }
        else if (pod.Ended() is { ExitCode: 0 } answer && parse(answer.Message) is { } found)
        {
            return found;
        }
        else if (pod.IsTerminal())
        {
            string why = Endings.LastSentence(pod.Ended()?.Message) ?? pod.Status?.Message ?? $"pod {pod.Metadata.Name} terminated without a result";
            draft.Problems.Add(draft.FailedSearch = new Problem(reason, $"{begin}: {why.TrimEnd('.')}. {end}", blocks));
            if (!draft.Waits((pod.Ended()?.FinishedAt ?? draft.Snapshot.Now) + AgainAfter - draft.Snapshot.Now))
            {
                draft.DeletePod(pod, "the search of the archive is retried");
            }
        }

        return null;
    }

    /// <summary>What the resource's status keeps of an answer.</summary>
    public static RestoreStatus StatusOf(LocatedTarget found) =>
        new() { VolumeId = found.Volume, Lsn = found.Lsn, Time = found.Time, Base = new Lsn(found.Archive.Base).ToString() };

    /// <summary>What the pod of a cluster that serves must read. A standby's LSN moves on, and no pod is replaced for that.</summary>
    private static string Proof(PlanDraft draft, V1Pod? pod) => !draft.IsFollowing || PeerPlan.WantsRejoin(draft) ? "on"
        : pod?.Container(Names.Restore).Env?.FirstOrDefault(e => e.Name == Variables.RestoreProve)?.Value ?? draft.OldStatus.Vdl ?? "0/0";

    /// <summary>A pod that reads an archive, the field that it follows, and the reason and the two ends of its failure's message.</summary>
    public sealed record Search(V1Pod Wanted, string Field, string Reason, string Begin, string End, bool Blocks);
}
