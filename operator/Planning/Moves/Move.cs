namespace Redoubt.Operator.Planning.Moves;

/// <summary>A copy that should get another disk.</summary>
/// <param name="Zone">The zone of the new disk; null: zones are unknown.</param>
/// <param name="Why">A clause for the status and the event.</param>
internal sealed record Move(CopyState Copy, string? Zone, string Why)
{
    /// <summary>Its disk cannot leave a node that is being drained.</summary>
    public bool IsEvacuation { get; init; }

    /// <summary>Its pool asks for it, and has weighed the health of the other copies.</summary>
    public bool IsOrdered { get; init; }
}
