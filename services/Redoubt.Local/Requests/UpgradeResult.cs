using Redoubt.Control.Upgrades;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>How an upgrade or a rehearsal has ended, as <c>./redoubt upgrade -o json</c> prints it.</summary>
/// <param name="From">The major version before.</param>
/// <param name="To">The one that was asked for.</param>
internal sealed record UpgradeResult(int From, int To)
{
    /// <summary>Whether the cluster has that version now.</summary>
    public bool Upgraded { get; init; }

    /// <summary>Why it has failed or needs consent, in one sentence; null after a success.</summary>
    public string? Failure { get; init; }

    /// <summary>The warnings, reports and scripts of pg_upgrade.</summary>
    public string? Output { get; init; }

    public IReadOnlyList<UpgradeFinding> Findings { get; init; } = [];

    /// <summary>The pause that the rehearsal predicts.</summary>
    public double? ExpectedPauseSeconds { get; init; }

    /// <summary>From the order to stop until the new primary was ready.</summary>
    public double? PauseSeconds { get; init; }

    /// <summary>Milliseconds of each step of that pause.</summary>
    public IReadOnlyDictionary<string, long>? StepsMs { get; init; }

    /// <summary>Milliseconds of each stage of the last agent.</summary>
    public IReadOnlyDictionary<string, long>? StagesMs { get; init; }

    public RollbackPoint? Rollback { get; init; }

    /// <summary>The branch that a rehearsal has left.</summary>
    public ListedBranch? Branch { get; init; }
}
