namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>Has a server cancel the first query of a request after so many commands, as a client or a replica has done before.</summary>
/// <param name="After">Commands that have completed.</param>
/// <param name="IsTimeout">By <c>statement_timeout</c>, and not by a cancel request.</param>
internal readonly record struct Interruption(int After, bool IsTimeout);
