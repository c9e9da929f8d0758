namespace Redoubt.History.Servers;

/// <summary>A history command is refused or has failed. It carries what the program needs to choose further advice.</summary>
internal sealed class HistoryException(string message, Exception? cause = null) : CliException(message, advice: null, inner: cause)
{
    /// <summary>The history may not reach back far enough. The program adds where it begins, and what reaches further.</summary>
    public bool IsTooOld { get; init; }

    /// <summary>The LSN of the first state, if storage has named it. A new cluster's WAL begins before that.</summary>
    public ulong? Earliest { get; init; }

    /// <summary>The program advises the first that works. Null: the message says all.</summary>
    public IReadOnlyList<Remedy>? Remedies { get; init; }

    /// <summary>A refusal to which the command adds its ways to a copy of the past state.</summary>
    public static HistoryException WithRemedies(string message, Exception? cause = null) => new(message, cause) { Remedies = [] };

    /// <summary>The same refusal with further remedies, after its own.</summary>
    public HistoryException Or(IEnumerable<Remedy> more) => new(Message, this) { Remedies = [.. Remedies ?? [], .. more] };
}
