namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: whether its clients use the database. A gateway that leaves it unanswered keeps the database awake.</summary>
/// <param name="Id">Repeated in the <see cref="ActivityAnswer"/>.</param>
public sealed record ActivityQuery(long Id) : LinkMessage
{
    /// <summary>Asks for <see cref="ActivityAnswer.Sessions"/> instead: the one with this process ID, or with 0 all.</summary>
    public int? Lists { get; init; }
}
