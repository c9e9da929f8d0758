using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Orchestration.Upgrades;
using Redoubt.Protocol.V1;
using Step = Redoubt.Orchestration.Upgrades.MajorUpgrade.Step;

namespace Redoubt.Operator.Planning.Upgrades;

/// <summary>Runs the steps of <see cref="MajorUpgrade"/> (docs/decisions/0201). Each phase is recorded before it begins.</summary>
internal sealed class UpgradePlan(PlanDraft draft)
{
    /// <summary>On the DatabaseSnapshot of a pause: the attempt's branch. One without it may lack the last commits.</summary>
    private const string AttemptAnnotation = "redoubt.dev/upgrade";

    private UpgradeStatus Status
    {
        get => draft.Upgrade ?? new UpgradeStatus();
        set => draft.Upgrade = value is { Phase: null, Rollback: null } ? null : value;
    }

    private int Runs => draft.Spec.Postgres.Version;

    private int Wanted => draft.Snapshot.WantedVersion ?? Runs;

    private UpgradeSpec? Consent => draft.Spec.Upgrade?.Version == Wanted ? draft.Spec.Upgrade : null;

    private string Request => PodParts.Hash(string.Create(
        CultureInfo.InvariantCulture,
        $"{Wanted} {draft.Snapshot.WantedSpec?.Postgres.Image} {draft.Snapshot.WantedSpec?.Images.Compute} {Consent?.Attempt}")
        + ExtensionImages.ToJson(draft.Snapshot.WantedSpec?.Postgres.Extensions));

    private string Branch => Status.BranchVolumeId!;

    private StorageCall Creation => new StorageCall.Create(new CreateBranchRequest
    {
        Root = draft.VolumeId,
        ParentVolume = draft.VolumeId,
        Volume = Branch,
        Name = UpgradeJob.BranchName(Branch),
        Owner = UpgradeCall.Owner,
        MaxBytes = UpgradeTerms.BranchBytes,
        PgVersion = (uint)Status.To!.Value,
    });

    private StorageCall Pinning => new StorageCall.TakeSnapshot(Branch, $"upgrade-{Branch}", "the cluster's upgraded volume");

    private DatabaseSnapshot? Namesake => draft.Snapshot.Snapshots?.FirstOrDefault(s => s.Name() == Status.Snapshot);

    private DatabaseSnapshot? Kept =>
        Status.BranchVolumeId is not null && Namesake?.Metadata.Annotation(AttemptAnnotation) == Branch ? Namesake : null;

    /// <summary>Whether <c>spec.paused</c> has to wait, because it would leave the cluster without a PostgreSQL.</summary>
    public static bool OverrulesPause(PlanDraft draft) => draft.Upgrade?.Phase is UpgradePhases.Pausing or UpgradePhases.Abandoning
        || (draft.Upgrade?.Phase == UpgradePhases.Switched && !draft.HasHadDatabase);

    /// <returns>Null if planning goes on as usual. Otherwise the whole plan, in which no compute starts.</returns>
    public ClusterPlan? Plan()
    {
        var view = Observe();
        ClusterPlan? plan = null;
        if (Status.Phase == UpgradePhases.Switched)
        {
            UpgradeSwitch.Settle(draft);
        }
        else if (MajorUpgrade.Plan(view) is [var step])
        {
            plan = Do(step, view);
        }

        // Cleanup follows the stored status, not this plan's, so a phase's objects go only once the next phase is recorded.
        string? recorded = draft.OldStatus.Upgrade?.Phase;
        bool hasJob = recorded is UpgradePhases.Rehearsing or UpgradePhases.Preparing or UpgradePhases.Pausing;
        UpgradeJob.Sweep(draft, hasJob ? draft.OldStatus.Upgrade!.BranchVolumeId : null);
        if (recorded != UpgradePhases.Preparing)
        {
            VolumeReserve.Release(draft, keepsClaims: recorded == UpgradePhases.Pausing);
        }

        ReportProblems();
        if (plan is not null || recorded != UpgradePhases.Pausing)
        {
            return plan;
        }

        (draft.ComputeGeneration, draft.ChosenComputeImages) = (ComputePlan.Newest(draft), draft.OldComputeImages);
        draft.Waits(Status.Deadline - draft.Snapshot.Now);
        return StatusPlan.Finish(draft);
    }

    private MajorUpgrade.View Observe()
    {
        if (Status.Rollback is { } rollback && IsDeleted(rollback.Snapshot))
        {
            Status = Status with { Rollback = null };
        }

        if (Status.Phase == UpgradePhases.Failed && Wanted <= Runs)
        {
            Status = new UpgradeStatus { Rollback = Status.Rollback };
        }

        var phase = Enum.TryParse(Status.Phase, out MajorUpgrade.Phase known) ? known : MajorUpgrade.Phase.Idle;
        if (phase == MajorUpgrade.Phase.Idle)
        {
            return new() { Phase = phase, IsWanted = Wanted > Runs && (Status.Phase, Status.Request) != (UpgradePhases.Failed, Request) };
        }

        bool isOver = phase is MajorUpgrade.Phase.Rehearsed or MajorUpgrade.Phase.Abandoning;
        if (phase != MajorUpgrade.Phase.Abandoning)
        {
            Status = Status with { Findings = [.. OwnFindings(), .. Status.Findings?.Where(f => f.FromJob is true) ?? []] };
        }

        if (phase == MajorUpgrade.Phase.Rehearsed && Status.BranchVolumeId is not null && Succeeded(new StorageCall.Delete(Branch)))
        {
            Status = Status with { BranchVolumeId = null };
        }

        var job = UpgradeJob.Pod(draft);
        return new()
        {
            Phase = phase,

            // An in-place restore is urgent, and the upgrade begins again after it.
            IsWanted = Status.Request == Request && Wanted > Runs && !draft.Spec.Paused && !InPlacePlan.IsAskedFor(draft),
            Obstacle = isOver ? null : Obstacle(),
            Findings = [.. (Status.Findings ?? []).Select(f => new UpgradeFinding(f.Kind, f.Message))],
            Accepted = [.. Consent?.Accept ?? []],
            HasJob = job is not null,
            Report = job is null || isOver ? null : UpgradeJob.Report(draft, job),
            HasBranch = Status.BranchVolumeId is not null && (isOver ? !Succeeded(new StorageCall.Delete(Branch)) : Succeeded(Creation)),
            HasComputes = draft.ComputePods.Concat(draft.Replicas).Any(p => !p.IsTerminal()),
            IsKept = phase == MajorUpgrade.Phase.Abandoning ? Kept is { Metadata.DeletionTimestamp: null }
                : Kept?.Status is { Phase: SnapshotPhases.Ready } ready && ready.VolumeId == draft.VolumeId,
            HasBranchSnapshot = Status.BranchVolumeId is not null && Succeeded(Pinning),
            IsOverdue = phase is MajorUpgrade.Phase.Rehearsing or MajorUpgrade.Phase.Pausing && draft.Snapshot.Now >= Status.Deadline,
        };
    }

    /// <summary>An absent object may still come back from a backup, and so may its claims. Only they prove a deletion.</summary>
    private bool IsDeleted(string snapshot) => draft.Snapshot.Snapshots?.All(s => s.Name() != snapshot) == true
        && VolumeLedger.Of(draft.Name, draft.Snapshot.Claims)
            .SelectMany(v => (v.Snapshots ?? []).Where(s => s.ObjectName == snapshot)
                .Select(s => v.IsReleased || s.IsLeftOver == true || v.IsOrdered(s)))
            .LastOrDefault();

    private IEnumerable<UpgradeFindingStatus> OwnFindings()
    {
        var expected = TimeSpan.FromSeconds(Status.ExpectedPauseSeconds ?? 0);
        var pause = MajorUpgrade.LongPause(expected, UpgradeTerms.HoldTime(draft.Spec.Settings));
        var found = UpgradeChecks.Findings(draft, Status);
        return pause is null ? found : found.Append(new UpgradeFindingStatus { Kind = pause.Kind, Message = pause.Message });
    }

    private CallResult? ResultOf(StorageCall call) => draft.Snapshot.StorageResults.GetValueOrDefault(call.Subject);

    private bool Succeeded(StorageCall call) => ResultOf(call) is { Error: null };

    private string? Obstacle()
    {
        StorageCall[] calls = [Creation, Pinning];
        if (calls.Select(ResultOf).FirstOrDefault(r => r is { Error: not null, IsOpen: false, IsTransient: false }) is { } refused)
        {
            return $"storage refuses its temporary branch: {refused.Error}";
        }

        return Namesake is not null && Kept is null ? $"somebody else has created DatabaseSnapshot {Status.Snapshot}" : null;
    }

    private ClusterPlan? Do(Step step, MajorUpgrade.View view)
    {
        switch (step)
        {
            case Step.BeginRehearsal when MayGoOn():
                Status = new UpgradeStatus
                {
                    Phase = UpgradePhases.Rehearsing,
                    From = Runs,
                    To = Wanted,
                    Request = Request,
                    BranchVolumeId = NewId(),
                    Deadline = draft.Snapshot.Now + MajorUpgrade.RehearsalDeadline,
                    CharIsSigned = UpgradeChecks.Primary(draft)!.CharIsSigned,
                    Rollback = Status.Rollback,
                };
                Record(UpgradePhases.Rehearsing, "starting the rehearsal");
                draft.Event("UpgradeRehearsing", $"The upgrade to PostgreSQL {Wanted} is rehearsed on a branch, while the cluster serves");
                break;
            case Step.StartJob:
                UpgradeJob.Start(draft, Status);
                Doing("starting its pod");
                break;
            case Step.CreateBranch:
                var creation = (StorageCall.Create)Creation;
                if (view.Phase == MajorUpgrade.Phase.Pausing)
                {
                    creation.Request.Snapshot = Names.StoredSnapshot(Kept!);
                }

                Ask(creation, "creating a temporary branch");
                break;
            case Step.Wait:
                Await(view);
                break;
            case Step.RecordRehearsal:
                RecordRehearsal(view.Report!);
                break;
            case Step.StopJob:
                Doing("stopping its pod");
                break;
            case Step.DeleteBranch:
                Ask(new StorageCall.Delete(Branch), "deleting the temporary branch");
                break;
            case Step.AskConsent:
                AskConsent(MajorUpgrade.Unaccepted(view));
                break;
            case Step.BeginUpgrade when MayGoOn():
                Status = Status with { BranchVolumeId = NewId(), Snapshot = SnapshotName() };
                Record(UpgradePhases.Preparing, "preparing");
                break;
            case Step.BeginPause when Reserve() && MayGoOn():
                var limit = MajorUpgrade.Deadline(TimeSpan.FromSeconds(Status.ExpectedPauseSeconds ?? 0));
                Status = Status with { Deadline = draft.Snapshot.Now + limit };
                Record(UpgradePhases.Pausing, "stopping PostgreSQL");
                draft.Event("UpgradePausing", $"PostgreSQL stops for the upgrade to {Wanted}, for about {Status.ExpectedPauseSeconds} s");
                break;
            case Step.StopComputes:
                VolumeChange.StopComputes(draft, $"Upgrading to PostgreSQL {Status.To}");
                draft.UpgradeActivity = draft.Activities.FirstOrDefault();
                break;
            case Step.KeepPresent:
                KeepPresent();
                break;
            case Step.SnapshotBranch:
                Ask(Pinning, "taking a snapshot of the upgraded branch");
                break;
            case Step.Switch:
                return UpgradeSwitch.Plan(draft, Kept!.Status!, ResultOf(Pinning)!.Snapshot!, view.Report!);
            case Step.Abandon:
                Abandon(view);
                break;
            case Step.DropKept:
                draft.Steps.Add(new PlanStep.Delete(
                    ResourceType.DatabaseSnapshots, ObjectKey.Of(Kept!), Kept.Uid(), null, "its upgrade has ended"));
                Doing($"deleting DatabaseSnapshot {Status.Snapshot}");
                break;
            case Step.End:
                Status = Status.Request is null ? new UpgradeStatus { Rollback = Status.Rollback }
                    : Status with { Phase = UpgradePhases.Failed, BranchVolumeId = null, Snapshot = null };
                draft.CheckAgain(TimeSpan.Zero);
                break;
        }

        return null;
    }

    private void Doing(string what)
    {
        bool isEnding = Status.Phase == UpgradePhases.Abandoning;
        draft.Activities.Insert(
            0, isEnding ? $"Ending the upgrade to PostgreSQL {Status.To}: {what}" : $"Upgrading to PostgreSQL {Wanted}: {what}");
        draft.UpgradeActivity = isEnding ? draft.UpgradeActivity : draft.Activities[0];
    }

    private void Record(string phase, string doing)
    {
        Status = Status with { Phase = phase };
        Doing(doing);
        draft.CheckAgain(TimeSpan.Zero);
    }

    private void Ask(StorageCall call, string doing) =>
        Doing(draft.Ask(call, draft.Cluster)?.Error is { } why ? $"{doing} ({why})" : doing);

    private bool MayGoOn()
    {
        draft.Rollout.NeedsStorage = true;
        if (UpgradeChecks.Hindrance(draft) is { } why)
        {
            draft.Problems.Add(new Problem(
                UpgradeStatus.BlockedReason,
                $"The upgrade to PostgreSQL {Wanted} is waiting, and the cluster keeps running {Runs}: {why}"));
            return false;
        }

        draft.UpgradeNeedsPrimary = true;
        if (UpgradeChecks.Awaited(draft) is { } awaited)
        {
            draft.Activities.Add($"Upgrading to PostgreSQL {Wanted}: waiting until {awaited}");
            draft.UpgradeActivity ??= draft.Activities[^1];
            return false;
        }

        return true;
    }

    private bool Reserve()
    {
        bool isReserved = VolumeReserve.Make(draft);
        if (!isReserved)
        {
            Doing("provisioning the new volume");
        }

        return isReserved;
    }

    private void Await(MajorUpgrade.View view)
    {
        var job = UpgradeJob.Pod(draft)!;
        if (job.Trouble() is var (reason, message))
        {
            draft.Problems.Add(new Problem(reason, message));
        }
        else
        {
            PendingPlan.Check(draft, job);
        }

        if (view.Phase == MajorUpgrade.Phase.Preparing)
        {
            VolumeReserve.Make(draft);
        }

        draft.Waits(Status.Deadline - draft.Snapshot.Now);
        Doing($"{Status.Phase!.ToLowerInvariant()} ({view.Report?.Stage ?? "its pod starts"})");
    }

    private void RecordRehearsal(UpgradeReport report)
    {
        Status = Status with
        {
            ExpectedPauseSeconds = report.ExpectedPauseSeconds(),
            Superuser = report.Superuser,
            Output = report.Output,
            Deadline = null,
        };
        Status = Status with { Findings = [.. report.FindingsAfter(OwnFindings())] };
        Record(UpgradePhases.Rehearsed, "the rehearsal has succeeded");
        draft.Event("UpgradeRehearsed", $"The rehearsal has succeeded, and predicts a pause of about {Status.ExpectedPauseSeconds} s");
    }

    private void AskConsent(IReadOnlyList<UpgradeFinding> findings)
    {
        var kinds = (Consent?.Accept ?? []).Concat(findings.Select(f => f.Kind)).Distinct();
        draft.Problems.Add(new Problem(
            UpgradeStatus.ConsentReason,
            $"The upgrade to PostgreSQL {Wanted} needs consent, and the cluster keeps running {Runs}. "
            + $"{string.Join(' ', findings.Select(f => f.Message))} "
            + $"To go on, set spec.upgrade to {{version: {Wanted}, accept: [{string.Join(", ", kinds)}]}}. "
            + $"To cancel, set spec.postgres.version to {Runs}"));
    }

    private void KeepPresent()
    {
        if (Kept is null && draft.Snapshot.Snapshots is not null)
        {
            var metadata = Owners.Kept(draft.Cluster, Status.Snapshot!);
            metadata.Annotations[AttemptAnnotation] = Branch;
            draft.Create(
                new DatabaseSnapshot { Metadata = metadata, Spec = new DatabaseSnapshotSpec { Cluster = draft.Name } },
                "it saves the old version's last state");
        }

        Doing($"saving the last state as DatabaseSnapshot {Status.Snapshot}{(Kept?.Status?.Message is { } why ? $" ({why})" : "")}");
    }

    /// <summary>An attempt that was cancelled forgets its request, so that the same one starts again.</summary>
    private void Abandon(MajorUpgrade.View view)
    {
        Status = Status with
        {
            Request = view.IsWanted ? Status.Request : null,
            Failure = MajorUpgrade.WhyAbandoned(view)!.TrimEnd('.'),
            Output = view.Report?.Output ?? Status.Output,
            Deadline = null,
        };
        Record(UpgradePhases.Abandoning, Status.Failure!);
        if (!view.IsWanted)
        {
            draft.Event("UpgradeCancelled", $"The upgrade to PostgreSQL {Status.To} is cancelled, and the cluster stays on {Runs}");
        }
    }

    private void ReportProblems()
    {
        if (Status is { Phase: UpgradePhases.Abandoning or UpgradePhases.Failed, Request: { } request } && request == Request)
        {
            draft.Problems.Add(new Problem(
                UpgradeStatus.FailedReason,
                $"The upgrade to PostgreSQL {Wanted} has failed, and the cluster stays on {Runs}: {Status.Failure}. "
                + (Status.Output is null ? "" : "status.upgrade.output has the output of pg_upgrade. ")
                + $"To retry, set spec.upgrade.version to {Wanted} and spec.upgrade.attempt to a new value. "
                + $"To give up, set spec.postgres.version to {Runs}"));
        }
        else if (Wanted < Runs && !InPlacePlan.IsAskedFor(draft))
        {
            string target = Status.Rollback is { } point && point.Version == Wanted
                ? $"the snapshot {point.Snapshot}" : $"a recovery target of PostgreSQL {Wanted}";
            draft.Problems.Add(new Problem(
                UpgradeStatus.LoweredReason,
                $"spec.postgres.version is {Wanted}, and the cluster keeps running {Runs}. A rollback loses the commits since the upgrade: "
                + $"set spec.restoreTo to {target} for that, or set spec.postgres.version to {Runs}"));
        }
    }

    /// <summary>A free name for the rollback snapshot. An upgrade that was rolled back may have left one with the usual name.</summary>
    private string SnapshotName() =>
        UpgradeTerms.FreeName($"{draft.Name}-{UpgradeTerms.SnapshotBefore(Wanted)}", draft.Snapshot.Snapshots!.Select(s => s.Name()));

    /// <summary>Derives a new volume id from the observation, so that planning the same observation twice gives the same id.</summary>
    private string NewId()
    {
        string seed = $"{draft.Cluster.Uid()} {draft.Cluster.Generation()} {draft.Snapshot.Now.Ticks} {draft.OldStatus.Upgrade?.Phase}";
        return new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(seed)).AsSpan(0, 16)).ToString("D");
    }
}
