using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Planning.Extensions;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Gateways;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Planning.Sleep;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Computes;

namespace Redoubt.Operator.Planning;

/// <summary>
/// The primary's pod. When it has ended, is going, or has fallen silent, a replica takes over, or, without one, a pod of the next generation: the
/// epoch of the new writer fences the old, so nothing has to be waited for.
/// </summary>
internal static class ComputePlan
{
    /// <summary>A pod that ended sooner than this after its start counts as a failed attempt, and the next waits a little.</summary>
    private static readonly TimeSpan ShortLife = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    /// <summary>A pod that does not become ready for longer than this needs a look; making a new database takes longer.</summary>
    private static readonly TimeSpan LongStart = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LongImport = TimeSpan.FromMinutes(5);

    /// <summary>How long a pod whose container has ended is kept for its kubelet to give the reason.</summary>
    private static readonly TimeSpan LastPhaseDelay = TimeSpan.FromSeconds(30);

    private static readonly PlannedEvent Started = new(false, "ComputeStarted", "A compute pod is started");

    public static void Plan(PlanDraft draft)
    {
        draft.ComputeGeneration = Newest(draft);
        draft.ChosenComputeImages = draft.OldComputeImages;
        if (ExtensionPlan.Admit(draft, ImageFallback.Choose(draft)) is not { } images)
        {
            return;
        }

        draft.NextCompute = Build(draft, draft.ComputeGeneration + 1, images);
        new CpuResizePlan(draft, images, draft.NextCompute).Plan();
        Rollouts.ClusterSurvey.NoteComputes(draft, images);
        if (draft.ComputePods.LastOrDefault(p => p.IsLiving()) is { } current)
        {
            if (ReasonToReplace(draft, current, draft.NextCompute) is { } reason && Replace(draft, current, images, reason))
            {
                return;
            }

            if (!draft.IsFollowing && current.Metadata.Label(Names.FollowLabel) == "yes")
            {
                draft.Steps.Add(new PlanStep.MarkPod(
                    Runtime.ObjectKey.Of(current), new Dictionary<string, string?> { [Names.FollowLabel] = "no" }, new Dictionary<string, string?>(), "the standby cluster is promoted"));
            }

            HandoverPlan.Remind(draft, current);
            Keep(draft, current);
            if (PlanDraft.IsCurrent(current, draft.NextCompute))
            {
                // A webhook may have renamed the pod's images, which would then look like a pending change.
                draft.ChosenComputeImages = images;
            }

            ImageFallback.Remember(draft, current);
            return;
        }

        if (ReleasePlan.IsReleased(draft))
        {
            // There is no pod to replace, so the rollout ends here, and the primary wakes with these images.
            draft.ChosenComputeImages = images;
            if (ReleasePlan.ReasonToWake(draft) is { } why)
            {
                Start(draft, images, 0, $"the primary wakes: {why}", 0, new PlannedEvent(false, "Woken", $"The primary wakes, because {why}"));
            }
        }
        else if (!SessionDrainPlan.IsAwaited(draft))
        {
            StartNext(draft, images);
        }
    }

    /// <summary>Deletes earlier primaries. It comes after the Service has left them, and spares one whose successor has not begun.</summary>
    public static void RemoveOld(PlanDraft draft)
    {
        foreach (var old in draft.ComputePods.Where(p => p.IsLiving()).SkipLast(1).Where(p => p != HandoverPlan.Outgoing(draft)))
        {
            draft.DeletePod(old, "a newer compute pod has taken over");
        }
    }

    /// <summary>The highest generation that a compute pod has had.</summary>
    public static long Newest(PlanDraft draft) => Math.Max(
        Math.Max(draft.OldStatus.ComputeGeneration ?? 0, Witness.HighestTurn(draft)),
        draft.ComputePods.Concat(draft.Replicas).Select(p => Math.Max(Names.Turn(draft.Name, p), Names.ComputeGeneration(draft.Name, p.Metadata.Name))).DefaultIfEmpty(0).Max());

    public static V1Pod Build(PlanDraft draft, long generation, ComputeImages images, int attempt = 0, int silences = 0, bool isReplica = false)
    {
        var pod = ComputePodBuilder.Build(draft.Cluster, draft.Snapshot.Options.RunAsUser, generation, draft.VolumeId, images, isReplica, draft.ServerCertificate)
            .WithQueryFiles(draft.Spec.Monitoring);
        if (OriginRecord.HasDatabase(draft.Cluster, draft.VolumeId, draft.Claims))
        {
            // After the pod's hash is taken: the pod that made the database is not replaced for lacking it.
            pod.Spec.Containers[0].Env.Add(PodParts.Env("REDOUBT_VOLUME_EXISTS", "1"));
        }

        if (draft.CopyId is { } copy)
        {
            // After the hash too: a follower that an earlier release made is not restarted for it.
            pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.CopyId, copy));
        }

        // After the hash too, and on every pod: the file appears when the cluster gets gateways, and no pod is replaced for that.
        pod.Spec.Containers[0].Env.Add(PodParts.Env(Variables.GatewayFile, "/etc/redoubt/postgres/" + PostgresConfigBuilder.GatewayKey));
        draft.Import.AddTo(pod);
        PeerPlan.AddTo(draft, pod);
        SuccessorParts.AddTurn(draft.Cluster.Metadata.Uid, pod, isReplica ? null : generation);
        SuccessorParts.AvoidSilentNodes(draft, pod);
        pod.Metadata.Annotations[Names.AttemptAnnotation] = attempt.ToString(CultureInfo.InvariantCulture);
        pod.Metadata.Annotations[Names.SilenceAnnotation] = silences.ToString(CultureInfo.InvariantCulture);
        pod.Metadata.Annotations[Names.ConfigHashAnnotation] = draft.ConfigHash;
        pod.Metadata.Annotations[Names.StartConfigAnnotation] = draft.ConfigHash;
        SecretsPlan.Stamp(draft, pod);
        return pod;
    }

    private static void StartNext(PlanDraft draft, ComputeImages images)
    {
        // A primary with gateways or unlogged tables is deleted before its successor comes, and that it has ended then is no failure.
        var ended = draft.ComputePods.LastOrDefault(
            p => p.IsTerminal() && !(p.IsTerminating() && (draft.Spec.GatewayInForce() is not null || p.Ended()?.ExitCode == 0)));
        if (draft.ComputePods.Count == 0 && !MayStartFirst(draft))
        {
            return;
        }

        var attempt = 0;
        var why = draft.ComputeGeneration == 0 ? "storage is up" : "there is no compute pod";
        PlannedEvent? told = null;
        if (ended is not null && ended == draft.ComputePods[^1])
        {
            var how = Endings.Of(ended, draft.Snapshot.Reports.GetValueOrDefault(ended.Metadata.Name)?.Compute);
            if (draft.Waits(PauseAfter(draft, ended, out attempt)))
            {
                draft.Problems.Add(new Problem("ComputeFails", $"PostgreSQL exits soon after each start: {how}; backing off before the next start: see kubectl logs {ended.Metadata.Name}", Blocks: true));
                draft.Activities.Add($"Waiting to start PostgreSQL again: {how}");
                return;
            }

            why = how;
            told = new PlannedEvent(true, ended.Ended()?.ExitCode == 3 ? "ComputeFenced" : "ComputeEnded", $"{PlannedEvent.Capital(how)} and is replaced");
        }

        HandOver(draft, Handover.Primary.Gone, null, images, attempt, why, 0, told);
    }

    /// <returns>False when the pod stays the primary for now.</returns>
    private static bool Replace(PlanDraft draft, V1Pod current, ComputeImages images, (string Reason, string Message, bool Warning) reason)
    {
        var told = new PlannedEvent(reason.Warning, reason.Reason, $"The compute pod is replaced: {reason.Message}");
        var why = $"it replaces {current.Metadata.Name}";
        var silences = reason.Reason == SilencePlan.Reason ? SilencePlan.Count(draft, current) + 1 : 0;
        images = reason.Reason == "ComputeImageFailed" ? ImageFallback.Choose(draft) : images;
        var state = reason.Warning || draft.IsDown(current) ? Handover.Primary.Failed : Handover.Primary.Serving;
        if (!HandOver(draft, state, (current, reason.Message), images, 0, why, silences, told))
        {
            return false;
        }

        draft.Activities.Add($"Replacing the compute pod: {reason.Message}");
        return true;
    }

    /// <summary>A replica goes on with all its pages and needs no node, image or volume; a new pod begins with none.</summary>
    /// <returns>False when the old pod stays the primary for now.</returns>
    private static bool HandOver(
        PlanDraft draft, Handover.Primary state, (V1Pod Pod, string Why)? old, ComputeImages images, int attempt, string why, int silences,
        PlannedEvent? told)
    {
        var replica = ReplicaPlan.Successor(draft);
        long turn = draft.ComputeGeneration + 1;
        var steps = Handover.Plan(HandoverPlan.View(draft, state, old?.Pod, replica));
        foreach (var step in steps)
        {
            switch (step)
            {
                case Handover.Step.Prepare:
                    HandoverPlan.Order(draft, replica!, new AgentOrder(AgentOrder.Prepare));
                    break;
                case Handover.Step.AwaitPrepared:
                    draft.Activities.Add($"Waiting until {replica!.Metadata.Name} can become the primary");
                    return false;
                case Handover.Step.StopPrimary:
                    // Before a new pod, which may need its place in a quota or on a node.
                    draft.DeletePod(old!.Value.Pod, old.Value.Why, told!);
                    break;
                case Handover.Step.StartPrimary:
                    Start(draft, images, attempt, why, silences, old is null ? told : null);
                    return true;
                case Handover.Step.Record:
                    HandoverPlan.Record(draft, replica!, turn, why, silences, told);
                    break;
                case Handover.Step.Promote when draft.ReportOf(replica!)?.Compute?.OrderNonce is not null:
                    draft.Steps.Add(new PlanStep.Order(replica!, new AgentOrder(AgentOrder.Promote, turn)) { IfPreviousDone = true });
                    break;
            }
        }

        if (state == Handover.Primary.Serving)
        {
            return steps is [Handover.Step.StopPrimary] ? !draft.IsDeletionRefused(old!.Value.Pod) : HandoverPlan.Refused(draft) is null;
        }

        if (HandoverPlan.Refused(draft) is not { } refusal)
        {
            RemoveEnded(draft, keepNewest: true);
        }
        else if (refusal.IsTold)
        {
            // The server may take a new pod where it refuses to change one. Its generation counts when the next plan sees it.
            draft.Create(Build(draft, turn, images, attempt, silences), why, told is null ? [Started] : [told, Started]);
            draft.Steps[^1] = draft.Steps[^1] with { IfPreviousDone = false };
        }

        return true;
    }

    private static void Start(PlanDraft draft, ComputeImages images, int attempt, string why, int silences, PlannedEvent? told = null)
    {
        var generation = draft.ComputeGeneration + 1;
        var pod = Build(draft, generation, images, attempt, silences);
        draft.Create(pod, why, told is null ? [Started] : [told, Started]);
        RemoveEnded(draft, keepNewest: true);
        if (draft.IsRefused(Names.Compute))
        {
            // A generation counts when its pod exists.
            draft.Activities.Add("Starting PostgreSQL");
            return;
        }

        draft.ComputeGeneration = generation;
        draft.Primary = pod.Metadata.Name;
        draft.ChosenComputeImages = images;
    }

    private static void Keep(PlanDraft draft, V1Pod current)
    {
        draft.Primary = current.Metadata.Name;
        draft.ChosenComputeImages = ComputeImages.Of(current);
        RemoveEnded(draft, keepNewest: !draft.IsUp(current) || draft.IsPromoting);
        if (current.Metadata.Annotation(Names.ConfigHashAnnotation) != draft.ConfigHash)
        {
            draft.Steps.Add(new PlanStep.AnnotatePod(
                Runtime.ObjectKey.Of(current),
                new Dictionary<string, string> { [Names.ConfigHashAnnotation] = draft.ConfigHash },
                "parameters have changed")
            {
                Told = [new PlannedEvent(false, "ParametersChanged", "PostgreSQL is reloading the changed parameters")],
            });
        }

        if (current.Trouble() is { } trouble)
        {
            draft.Problems.Add(new Problem(trouble.Reason, trouble.Message, Blocks: true));
        }
        else if (draft.IsDown(current) && draft.ReportOf(current) is not { IsReachable: false, Compute: not null } && current.Status?.Phase == "Running" && draft.Activities.Count == 0)
        {
            CheckSlowStart(draft, current);
        }
        else
        {
            PendingPlan.Check(draft, current);
        }
    }

    private static void CheckSlowStart(PlanDraft draft, V1Pod pod)
    {
        if (Imports.ImportHealth.AwaitsCutover(draft))
        {
            return;
        }

        var report = draft.Snapshot.Reports.GetValueOrDefault(pod.Metadata.Name)?.Compute;
        var since = pod.Status?.Conditions?.FirstOrDefault(c => c.Type == "Ready")?.LastTransitionTime ?? pod.Status?.StartTime ?? pod.Metadata.CreationTimestamp ?? draft.Snapshot.Now;
        if (draft.Waits(since + (report?.State == ProcessStates.Importing ? LongImport : LongStart) - draft.Snapshot.Now))
        {
            return;
        }

        var says = string.IsNullOrEmpty(report?.Message) ? report?.State : report.Message;
        draft.Problems.Add(new Problem(
            "ComputeNotReady",
            $"PostgreSQL in {pod.Metadata.Name} has not become ready for a long time{(string.IsNullOrEmpty(says) ? "" : $": {says}")}: see kubectl logs {pod.Metadata.Name}"));
    }

    private static (string Reason, string Message, bool Warning)? ReasonToReplace(PlanDraft draft, V1Pod pod, V1Pod wanted)
    {
        if (SilencePlan.Verdict(draft, pod) is var (reason, message))
        {
            return (reason, message, true);
        }

        if (HandoverPlan.IsPending(draft, pod) && !draft.IsDown(pod))
        {
            return null; // one change of primary at a time
        }

        if (StandInPlan.Evacuates(draft, pod))
        {
            return ("Switchover", $"node {pod.Spec.NodeName} is being drained", false);
        }

        draft.ComputeMayRoll = true;
        if (!draft.IsCurrentCompute(pod, wanted) && (draft.IsDown(pod) || !draft.Rollout.IsClosed))
        {
            // While storage is being upgraded `wanted` has the old image; compute follows when storage is through.
            bool awaitsStandIn = StandInPlan.IsAwaited(draft, pod, wanted);
            draft.ComputeMayRoll = draft.IsDown(pod) || (draft.CopiesAreCurrent && draft.WouldBeTaken(wanted, pod) && !awaitsStandIn);
            if (draft.ComputeMayRoll)
            {
                return !draft.IsDown(pod) && (ReplicaPlan.GoFirst(draft) || !MayMakeWay(draft, pod)) ? null : ("ComputeUpgrading", "the pod spec has changed (image, resources or placement)", false);
            }

            draft.Activities.Add(draft switch
            {
                { CopiesAreCurrent: false } => "Waiting for storage before the compute pod is replaced",
                { StandIns: > 0 } => "Waiting until a replica with the changed spec has a node and is ready",
                _ => "Waiting until the API server accepts a dry run of the new compute pod",
            });
        }

        if (ImageFallback.IsCalledFor(draft, pod) is { } without)
        {
            return ("ComputeImageFailed", without, true);
        }

        if (ReplicaPlan.Asked(draft) is { } asked)
        {
            return ("Switchover", $"a switchover to {asked.Metadata.Name} was requested", false);
        }

        draft.RestartFor = draft.Rollout.IsClosed ? null : ParametersPlan.PrimaryRestart(draft, pod);
        return draft.RestartFor is { } pending && !ReplicaPlan.GoFirst(draft) && MayMakeWay(draft, pod)
            && (ReplicaPlan.Successor(draft) is not null || draft.WouldBeTaken(wanted, pod))
            ? ("ParametersNeedRestart", $"a restart is required to change {string.Join(", ", pending)}", false)
            : null;
    }

    /// <summary>A pod on a node that is not ready stays unless a replica takes over: a new pod might find no node either.</summary>
    private static bool MayMakeWay(PlanDraft draft, V1Pod pod) => draft.NodeTrouble(pod) is null || ReplicaPlan.Successor(draft) is not null;

    /// <summary>Ordered creation: the very first compute pod waits for a write quorum of ready storage pods.</summary>
    private static bool MayStartFirst(PlanDraft draft)
    {
        if (draft.WasOpened || (draft.ComputeGeneration > 0 && draft.StorageGeneration == 1))
        {
            return true;
        }

        var ready = draft.Copies.Count(c => c.IsReady);
        if (ready >= draft.Shape.WriteQuorum)
        {
            return true;
        }

        draft.Activities.Add($"Creating storage ({ready} of {Processes.Plural.Of(draft.Shape.Copies, "pod")} ready)");
        return false;
    }

    /// <summary>Pods that have ended are kept for their logs until a newer one is ready, but never more than one.</summary>
    private static void RemoveEnded(PlanDraft draft, bool keepNewest)
    {
        var ended = draft.ComputePods.Where(p => p.IsTerminal()).ToList();
        foreach (var pod in keepNewest ? ended.SkipLast(1) : ended)
        {
            // A kubelet reports the end of the container first, and only with the pod's last phase that it has evicted the pod.
            if (pod.Status?.Phase == "Running" && draft.Waits(pod.Ended()?.FinishedAt + LastPhaseDelay - draft.Snapshot.Now))
            {
                continue;
            }

            PlannedEvent[] told = Endings.IsByNode(pod) ? [new(true, "ComputeEnded", $"{PlannedEvent.Capital(Endings.Of(pod, null))} and is replaced")] : [];
            draft.DeletePod(pod, "it has terminated and a newer one exists", told);
        }
    }

    /// <summary>How long the successor of a pod that has ended is waited with: not at all, unless several in a row ended soon after their start.</summary>
    /// <param name="draft">The plan.</param>
    /// <param name="ended">The pod.</param>
    /// <param name="attempt">How many have ended so, with this one.</param>
    public static TimeSpan PauseAfter(PlanDraft draft, V1Pod ended, out int attempt) => PauseAfter(draft.Snapshot.Now, ended, out attempt);

    /// <inheritdoc cref="PauseAfter(PlanDraft, V1Pod, out int)"/>
    public static TimeSpan PauseAfter(DateTime now, V1Pod ended, out int attempt)
    {
        attempt = AttemptAfter(ended, out var endedAt);
        var wait = attempt <= 1 ? TimeSpan.Zero : Durations.Min(TimeSpan.FromSeconds(Math.Pow(2, Math.Min(attempt - 2, 10))), LongestWait);
        return endedAt + wait - now;
    }

    private static int AttemptAfter(V1Pod ended, out DateTime endedAt)
    {
        var state = ended.Ended();
        var startedAt = state?.StartedAt ?? ended.Metadata.CreationTimestamp ?? DateTime.MinValue;
        endedAt = state?.FinishedAt ?? startedAt;
        var before = int.TryParse(ended.Metadata.Annotation(Names.AttemptAnnotation), out var n) ? n : 0;
        return endedAt - startedAt < ShortLife ? before + 1 : 0;
    }
}
