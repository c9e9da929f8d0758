namespace Redoubt.Migration.Checks;

/// <summary>What an <see cref="Obstacle"/> prevents.</summary>
public enum Severity
{
    /// <summary>The copy must not start.</summary>
    Blocker,

    /// <summary>Only a cutover with reverse replication is refused.</summary>
    ReverseBlocker,

    /// <summary>Nothing is refused.</summary>
    Warning,
}
