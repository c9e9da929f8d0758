namespace Redoubt.Control.Upgrades;

/// <summary>The progress and result of a major upgrade, as the agent of its branch reports them. The volume keeps the last one.</summary>
public sealed record UpgradeReport
{
    /// <summary>The major version of the data that it starts from.</summary>
    public int From { get; init; }

    /// <summary>The major version of the volume.</summary>
    public int To { get; init; }

    /// <summary>One of <see cref="UpgradeStages"/>.</summary>
    public string? Stage { get; init; }

    /// <summary>Why it has failed, in one sentence; null otherwise.</summary>
    public string? Failure { get; init; }

    /// <summary>The errors, warnings, reports and scripts of pg_upgrade, at most 16 KiB; null when it has none.</summary>
    public string? Output { get; init; }

    public IReadOnlyList<UpgradeFinding>? Findings { get; init; }

    /// <summary>Milliseconds of each stage that a real upgrade spends inside its pause.</summary>
    public IReadOnlyDictionary<string, long>? StagesMs { get; init; }

    /// <summary>The bootstrap superuser, for whom the next run prepares its directory ahead of the pause.</summary>
    public string? Superuser { get; init; }

    /// <summary>The first 64-bit transaction ID that the upgrade has not used; 0 until it is done.</summary>
    public long NextXid { get; init; }
}
