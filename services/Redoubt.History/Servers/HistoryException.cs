namespace Redoubt.History.Servers;

/// <summary>A command is refused or has failed. The message is one sentence for the user, which says what to do.</summary>
internal sealed class HistoryException(string message, Exception? cause = null) : Exception(message, cause);
