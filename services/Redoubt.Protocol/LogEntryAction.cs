namespace Redoubt.Protocol;

/// <summary>Told of one entry.</summary>
public delegate void LogEntryAction(in LogEntry entry);
