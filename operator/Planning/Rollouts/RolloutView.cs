using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>What <see cref="RolloutPolicy"/> needs to know about a cluster or a pool.</summary>
internal sealed record RolloutView
{
    public required V1ObjectMeta Metadata { get; init; }

    public required MaintenanceSpec? Maintenance { get; init; }

    /// <summary>The rollout of the last status.</summary>
    public required RolloutStatus? Old { get; init; }

    /// <summary>The gate of a plan that was free to replace pods.</summary>
    public required RolloutGate Found { get; init; }

    public required RolloutTurn Turn { get; init; }

    /// <summary>UTC, in whole seconds.</summary>
    public required DateTime Now { get; init; }

    /// <summary>Computes a hash of all wanted pods. It must not depend on how far the rollout is.</summary>
    public required Func<string> HashPods { get; init; }

    public string ParametersHash { get; init; } = "";

    /// <summary>The command that approves a rollout, given its id and whether it shall begin at once.</summary>
    public required Func<string, bool, string> ApproveCommand { get; init; }

    /// <summary>No status describes this generation of the spec yet.</summary>
    public required bool IsEdited { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>The plan has looked at every pod, so nothing is pending that it has not found.</summary>
    public required bool IsSurveyed { get; init; }

    /// <summary>All pods are back.</summary>
    public required bool IsWhole { get; init; }

    /// <summary>It serves no client.</summary>
    public required bool IsDown { get; init; }

    public required IReadOnlyList<V1Pod> Pods { get; init; }

    /// <summary>The names of all storage pods, or of a pool's nodes.</summary>
    public required IEnumerable<string> StorageNames { get; init; }
}
