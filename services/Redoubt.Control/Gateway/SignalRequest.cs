namespace Redoubt.Control.Gateway;

/// <summary>A primary's agent to its gateways: SQL has signalled a session that may have no backend.</summary>
public sealed record SignalRequest(long Id, int ProcessId, SessionSignal Signal) : LinkMessage;
