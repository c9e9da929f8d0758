using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>
/// Decides whether the outdated pods of a cluster or a pool are replaced now: after the approval, in the maintenance window, and in their
/// turn. Each plan decides anew, so a rollout stops when its window closes, unless that would leave the storage copies unequal.
/// </summary>
internal sealed class RolloutPolicy(RolloutView view)
{
    /// <summary>How long an operator upgrade may take for one pod before it counts as stalled or failed.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(30);

    private const int HashLength = 12, IdLength = 8;

    /// <summary>A wait for the pool has no id, and nothing to continue.</summary>
    private readonly RolloutStatus? _old = view.Old?.Id is null ? null : view.Old;
    private readonly MaintenanceWindow _window = MaintenanceWindow.Of(view.Maintenance, view.Now);
    private readonly RolloutGate _found = view.Found;

    private bool WasRolling => _old?.Phase == RolloutStatus.Rolling;

    public RolloutDecision Decide()
    {
        if (_found.IsPending)
        {
            return Decide(Describe());
        }

        if (_old is null || (view.IsSurveyed && (view.IsWhole || !WasRolling)))
        {
            return new(null, RolloutScope.Everything);
        }

        // The last pod is still starting, or the plan could not see what is outdated, as just after the operator's start.
        return WasRolling ? new(Rolling(_old with { Pods = null }), RolloutScope.Everything) : Decide(_old);
    }

    private static string Summary(RolloutStatus rollout) =>
        $"The rolling update ({string.Join(", ", rollout.Changes ?? ["changed pod spec"])})";

    private RolloutDecision Decide(RolloutStatus rollout)
    {
        if (Obstacle(rollout) is not var (reason, words))
        {
            // Only the stored status counts against the limit when the operator restarts, so it is written before a pod is deleted.
            bool recordsTurn = view.Turn == RolloutTurn.Granted && !WasRolling;
            return new(Rolling(rollout), recordsTurn ? RolloutScope.Nothing : RolloutScope.Everything);
        }

        // Storage that has begun to roll is finished, so that its copies do not differ for days. A later change for it joins in.
        bool finishesStorage = WasRolling && _found.StoragePods.Count > 0 && view.StorageNames.Intersect(_old!.Pods ?? []).Any();
        if (finishesStorage || (_found.NeedsStorage && (_found.ChangesStorageImage || _found.StoragePods.Count > 0)))
        {
            return new(Rolling(rollout), RolloutScope.Storage);
        }

        // What has broken down in its rollout gets the correction at once.
        if (WasRolling && view.IsDown)
        {
            return new(Rolling(rollout), RolloutScope.Everything);
        }

        string advice = reason switch
        {
            RolloutReasons.Paused => "",
            RolloutReasons.AwaitingApproval => $". To approve it: {view.ApproveCommand(rollout.Id!, false)}",
            _ => $". To begin now: {view.ApproveCommand(rollout.Id!, true)}",
        };
        var pending = rollout with
        {
            Phase = RolloutStatus.Pending,
            Reason = reason,
            Message = $"{Summary(rollout)} waits {words}{advice}",
            Since = rollout.Id == _old?.Id && !WasRolling ? _old!.Since : view.Now,
            NotBefore = _window.OpensAt,
        };
        return new(pending, RolloutScope.Nothing);
    }

    /// <summary>Identifies what the plan has found. It keeps the last rollout's id unless a further change needs a restart.</summary>
    private RolloutStatus Describe()
    {
        string pods = view.HashPods()[..HashLength];
        bool hasSamePods = _old?.Target?.StartsWith(pods, StringComparison.Ordinal) == true;

        // Parameters that PostgreSQL reloads are no further change.
        string target = hasSamePods && !_found.ChangesParameters ? _old!.Target! : pods + PodParts.Hash(view.ParametersHash)[..HashLength];
        var same = target == _old?.Target ? _old : null;
        var changes = (same?.Changes ?? []).Union(_found.Changes).ToList();

        // Pods that become outdated without an edit of the spec are built differently by this operator.
        bool isUpgrade = _found.ChangesDefaultImage || (hasSamePods ? _old!.OperatorUpgrade == true : _found.ChangesPods && !view.IsEdited);
        return new RolloutStatus
        {
            // The time is part of the id, so that an old annotation does not approve the same change a second time.
            Id = same?.Id ?? "r-" + PodParts.Hash($"{view.Metadata.Uid} {target} {view.Now:O}")[..IdLength],
            Target = target,
            Changes = changes.Count > 0 ? changes : null,
            Pods = _found.Pods.Count > 0 ? [.. _found.Pods] : null,
            OperatorUpgrade = isUpgrade ? true : null,
        };
    }

    /// <returns>The reason and the words that follow "waits", or null if the rollout may go on.</returns>
    private (string Reason, string Words)? Obstacle(RolloutStatus rollout)
    {
        if (view.IsPaused)
        {
            return (RolloutReasons.Paused, "until spec.paused is false");
        }

        if (view.Metadata.Annotation(RolloutStatus.ApproveNowAnnotation) == rollout.Id)
        {
            return null;
        }

        if (view.Maintenance?.Approval == MaintenanceSpec.ApprovalRequired
            && view.Metadata.Annotation(RolloutStatus.ApproveAnnotation) != rollout.Id)
        {
            return (RolloutReasons.AwaitingApproval, "for an approval");
        }

        if (_window.Error is not null)
        {
            return (RolloutReasons.WindowInvalid, "until spec.maintenance.window is valid");
        }

        if (_window.OpensAt?.ToString("u", CultureInfo.InvariantCulture) is { } opens)
        {
            return (RolloutReasons.AwaitingWindow, $"for the maintenance window, which opens at {opens}");
        }

        bool needsTurn = rollout.OperatorUpgrade == true && !(WasRolling && _old!.OperatorUpgrade == true);
        return view.Turn switch
        {
            RolloutTurn.Waiting when needsTurn =>
                (RolloutReasons.AwaitingTurn, "for its turn, because the operator updates only a few clusters and pools at once"),
            RolloutTurn.Blocked when needsTurn =>
                (RolloutReasons.AwaitingTurn, "for its turn, which is held up because the update of another cluster or pool has failed"),
            _ => null,
        };
    }

    private RolloutStatus Rolling(RolloutStatus rollout)
    {
        bool standsStill = WasRolling && rollout.Id == _old!.Id && (rollout.Pods ?? []).SequenceEqual(_old.Pods ?? []);
        var rolling = rollout with
        {
            Phase = RolloutStatus.Rolling,
            Reason = null,
            Message = $"{Summary(rollout)} is under way",
            Since = standsStill ? _old!.Since : view.Now,
            NotBefore = null,
        };
        if (rollout.OperatorUpgrade != true || view.IsPaused || view.Now - rolling.Since < StallTimeout)
        {
            return rolling;
        }

        string stall = $"{Summary(rollout)} has not advanced since {rolling.Since?.ToString("u", CultureInfo.InvariantCulture)}";
        if (view.Pods.FirstOrDefault(pod => pod.Trouble()?.Reason is "ImagePullFailed" or "CrashLoop") is { } failing)
        {
            return rolling with
            {
                Reason = RolloutReasons.Failed,
                Message = $"{stall}, and {failing.Name()} cannot start. It keeps its turn, so others wait: fix the pod, or the release",
            };
        }

        return rolling with { Reason = RolloutReasons.Stalled, Message = $"{stall}, so other clusters and pools no longer wait for it" };
    }
}
