namespace Redoubt.Control.Gateway;

/// <summary>Agent to gateway: the answer to a <see cref="FloorQuery"/>.</summary>
/// <param name="Id">Of the query.</param>
/// <param name="Lsn">A durable position after every commit that was acknowledged before the query; 0: the agent cannot prove one.</param>
public sealed record FloorAnswer(long Id, ulong Lsn) : LinkMessage;
