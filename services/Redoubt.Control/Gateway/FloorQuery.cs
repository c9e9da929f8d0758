namespace Redoubt.Control.Gateway;

/// <summary>Gateway to a ready primary's agent: how far a replica must have replayed to show every commit so far.</summary>
public sealed record FloorQuery(long Id) : LinkMessage
{
    /// <summary>Asks only for <see cref="FloorAnswer.Visible"/>, which takes no round trip to storage.</summary>
    public bool IsForVisible { get; init; }
}
