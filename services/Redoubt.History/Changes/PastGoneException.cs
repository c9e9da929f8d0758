namespace Redoubt.History.Changes;

/// <summary>No copy that answers keeps the WAL or the page versions that were asked for.</summary>
internal sealed class PastGoneException(string message) : Exception(message);
