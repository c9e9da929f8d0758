namespace Redoubt.Control.Gateway;

/// <summary>
/// Agent to gateway: hold new transactions and logins, save every session's state, and close its backend. Sessions are held until the next
/// <see cref="ComputeState"/> that says <c>ready</c>.
/// </summary>
/// <param name="DeadlineMs">How long open transactions may take to end.</param>
/// <param name="Force">True: a session that cannot move by the deadline ends with 57P01. False: it stays, and the answer counts it.</param>
public sealed record DrainRequest(long Id, int DeadlineMs, bool Force) : LinkMessage;
