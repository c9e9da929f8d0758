namespace Redoubt.Control.Gateway;

/// <summary>A primary's agent to its gateways: SQL has signalled a session that may have no backend.</summary>
/// <param name="Id">Repeated in the <see cref="SignalAnswer"/>.</param>
public sealed record SignalRequest(long Id, int ProcessId, SessionSignal Signal) : LinkMessage;
