namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: whether its clients use the database. A gateway that leaves it unanswered keeps the database awake.</summary>
public sealed record ActivityQuery(long Id) : LinkMessage
{
    /// <summary>Asks for <see cref="ActivityAnswer.Sessions"/> instead: the session with this process ID, or all for 0.</summary>
    public int? Lists { get; init; }
}
