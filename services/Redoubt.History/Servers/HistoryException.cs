namespace Redoubt.History.Servers;

/// <summary>A command is refused or has failed. The message is one sentence for the user, which says what to do.</summary>
internal sealed class HistoryException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The history may not reach back far enough. The program adds where it begins, and what reaches further.</summary>
    public bool IsTooOld { get; init; }

    /// <summary>The LSN of the first state, if storage has named it. A new cluster's WAL begins before that.</summary>
    public ulong? Earliest { get; init; }
}
