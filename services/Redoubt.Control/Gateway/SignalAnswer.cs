namespace Redoubt.Control.Gateway;

/// <summary>Gateway to agent: the answer to a <see cref="SignalRequest"/>, after it has taken effect.</summary>
/// <param name="Role">The role that the session logged in as; null: this gateway has no such session.</param>
public sealed record SignalAnswer(long Id, string? Role) : LinkMessage;
