namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>Makes a server cancel a request at the point where a client or a timeout has cancelled it on a replica.</summary>
/// <param name="After">How many commands complete first. The next query is cancelled.</param>
/// <param name="IsTimeout">By <c>statement_timeout</c>, and not by a cancel request.</param>
internal readonly record struct Interruption(int After, bool IsTimeout);
