namespace Redoubt.Control.Gateway;

/// <summary>Gateway to agent: a <see cref="DrainRequest"/> is done.</summary>
/// <param name="Remaining">Sessions that keep their backend, or wait for one.</param>
public sealed record DrainAnswer(long Id, int Remaining) : LinkMessage;
