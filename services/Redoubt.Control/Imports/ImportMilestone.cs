namespace Redoubt.Control.Imports;

/// <summary>
/// The points that an import or export passes once, in ascending order. The platform keeps the last one outside the data, so a record
/// with an earlier one shows that the data has gone back in time (docs/decisions/0231). The last three are ends, named as their phases.
/// </summary>
public enum ImportMilestone
{
    /// <summary>Nothing is changed on either server.</summary>
    None,

    Begun,

    /// <summary>The cutover has passed its point of no return.</summary>
    Switched,

    /// <summary>The old server follows the new one.</summary>
    Reversed,

    /// <summary>The rollback has passed its point of no return.</summary>
    SwitchedBack,

    /// <inheritdoc cref="ImportPhases.Cancelled"/>
    Cancelled,

    /// <inheritdoc cref="ImportPhases.Complete"/>
    Complete,

    /// <inheritdoc cref="ImportPhases.RolledBack"/>
    RolledBack,
}
