namespace Redoubt.Protocol;

/// <summary>A callback that receives one log entry.</summary>
public delegate void LogEntryAction(in LogEntry entry);
