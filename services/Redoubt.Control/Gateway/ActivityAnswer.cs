namespace Redoubt.Control.Gateway;

/// <summary>Gateway to agent: the answer to an <see cref="ActivityQuery"/>.</summary>
/// <param name="Backends">Process ids of the backends that its sessions have on this compute.</param>
/// <param name="Busy">Sessions that are logging in, in a transaction, waiting for an answer, or unable to move.</param>
/// <param name="IdleMs">Time since a client that has logged in last sent a message.</param>
public sealed record ActivityAnswer(long Id, IReadOnlyList<int> Backends, int Busy, long IdleMs) : LinkMessage
{
    /// <summary>The sessions that <see cref="ActivityQuery.Lists"/> has asked for.</summary>
    public IReadOnlyList<ListedSession>? Sessions { get; init; }
}
