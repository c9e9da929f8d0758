namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: the answer to a <see cref="FloorQuery"/>.</summary>
/// <param name="Lsn">A durable position after every commit that was acknowledged before the query; 0: the agent cannot prove one.</param>
public sealed record FloorAnswer(long Id, ulong Lsn) : LinkMessage
{
    /// <summary>The primary shows every commit up to this LSN, and no later floor is lower; 0: unknown.</summary>
    public ulong Visible { get; init; }

    /// <summary>The primary's clock, as a <see cref="Values.PostgresClock"/>; 0 while PostgreSQL admits no clients.</summary>
    public long Time { get; init; }
}
