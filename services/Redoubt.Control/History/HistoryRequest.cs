using System.Text.Json.Serialization;

namespace Redoubt.Control.History;

/// <summary>What a command line asks of the history. A null member is not given.</summary>
/// <param name="Verb">The command.</param>
public sealed record HistoryRequest(HistoryVerb Verb)
{
    /// <summary>How the user calls the command line, such as <c>./redoubt</c>, for advice in messages.</summary>
    public string? Command { get; init; }

    /// <summary>What such advice needs after the verb to mean this cluster, such as <c>--name shop</c>.</summary>
    public string? ClusterArguments { get; init; }

    /// <summary>Form of the result.</summary>
    public HistoryOutput Output { get; init; }

    /// <summary>Null: the transaction's, the one that has the table, or all.</summary>
    public string? Database { get; init; }

    /// <summary>A table's name as in SQL.</summary>
    public string? Table { get; init; }

    /// <summary>As <c>txid_current()</c> prints it: the transaction to undo, or before which a table is recovered.</summary>
    public ulong? Xid { get; init; }

    /// <summary>List: the oldest commit time.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>List: the newest commit time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>List: a transaction has changed at least so many rows.</summary>
    public long? MinRows { get; init; }

    /// <summary>List: the newest so many transactions. Diff as a table: so many rows of each table. 0: all.</summary>
    public int? Limit { get; init; }

    /// <summary>Diff: the earlier state. Recover: the state of the table, unless <see cref="Xid"/> is given.</summary>
    public HistoryPoint? From { get; init; }

    /// <summary>Diff: the later state; null: the present.</summary>
    public HistoryPoint? To { get; init; }

    /// <summary>Diff: the branch that is compared with the point where it began.</summary>
    public string? Branch { get; init; }

    /// <summary>Recover: the new table's name as in SQL.</summary>
    public string? As { get; init; }

    /// <summary>Recover: the present table gets the old rows.</summary>
    public bool Replace { get; init; }

    /// <summary>
    /// Recover: the caller takes the snapshot of the present. The command asks for it with this line on standard error. The caller
    /// answers with a line on standard input, the sentence that tells the user how to get back.
    /// </summary>
    public string? SnapshotPrompt { get; init; }

    /// <summary>Undo: the SQL is run instead of printed.</summary>
    public bool Apply { get; init; }

    /// <summary>Undo: rows in conflict are left as they are.</summary>
    public bool SkipConflicts { get; init; }

    /// <summary>Whether it changes the live database.</summary>
    [JsonIgnore]
    public bool Writes => Verb == HistoryVerb.Recover || Apply;

    /// <summary>A command line for a message, such as <c>./redoubt undo 8812 --apply --name shop</c>.</summary>
    public string Advice(string arguments) => $"{Command ?? "redoubt"} {arguments} {ClusterArguments}".TrimEnd();
}
