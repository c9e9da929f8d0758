namespace Redoubt.History.Servers;

/// <summary>A history command is refused or has failed. It carries what the program needs to choose further advice.</summary>
internal sealed class HistoryException(string cause, string? advice, Exception? inner = null) : CliException(cause, advice, inner: inner)
{
    public HistoryException(string message, Exception? inner = null)
        : this(message, advice: null, inner)
    {
    }

    /// <summary>The history may not reach back far enough. The program adds where it begins, and what reaches further.</summary>
    public bool IsTooOld { get; init; }

    /// <summary>The LSN of the first state, if storage has named it. A new cluster's WAL begins before that.</summary>
    public ulong? Earliest { get; init; }

    /// <summary>Commands to try. The program advises the first that works. Null: the message is complete.</summary>
    public IReadOnlyList<Remedy>? Remedies { get; init; }

    /// <summary>A refusal to which the command adds its remedies that give a copy of the past state.</summary>
    public static HistoryException WithRemedies(string message, Exception? inner = null) => WithRemedies(message, advice: null, inner);

    public static HistoryException WithRemedies(string cause, string? advice, Exception? inner = null) =>
        new(cause, advice, inner) { Remedies = [] };

    public HistoryException Or(IEnumerable<Remedy> more) => new(Cause, Advice, this) { Remedies = [.. Remedies ?? [], .. more] };
}
