namespace Redoubt.Control.Gateway;

/// <summary>Gateway to a sleeping agent: a client that has logged in waits.</summary>
public sealed record WakeRequest : LinkMessage;
