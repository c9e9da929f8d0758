using System.Text.Json.Serialization;

namespace Redoubt.Control.History;

/// <summary>A validated history command: list, recover, diff or undo. A null member is not given.</summary>
public sealed record HistoryRequest(HistoryVerb Verb)
{
    /// <summary>How the user calls the command line, such as <c>./redoubt</c>, for advice in messages.</summary>
    public string? Command { get; init; }

    /// <summary>The arguments that select this cluster in a suggested command, such as <c>--name shop</c>.</summary>
    public string? ClusterArguments { get; init; }

    public HistoryOutput Output { get; init; }

    /// <summary>Null: the transaction's, the one that has the table, or all.</summary>
    public string? Database { get; init; }

    /// <summary>A table's name as in SQL.</summary>
    public string? Table { get; init; }

    /// <summary>List: <see cref="Table"/> matches every table whose name contains it, ignoring case.</summary>
    public bool MatchesPart { get; init; }

    /// <summary>As <c>txid_current()</c> prints it: the transaction to undo, or before which a table is recovered.</summary>
    public ulong? Xid { get; init; }

    /// <summary>Undo: the further transactions to undo, besides <see cref="Xid"/>.</summary>
    public IReadOnlyList<ulong>? MoreXids { get; init; }

    /// <summary>Recover: the kind of the objects.</summary>
    public RecoveryScope Scope { get; init; }

    /// <summary>Recover: the names of the objects; null when <see cref="Table"/> names the only one.</summary>
    public IReadOnlyList<string>? Names { get; init; }

    /// <summary>Recover: the names of the tables, or of the one schema or database.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Recovered => Names ?? (Table is null ? [] : [Table]);

    /// <summary>List, undo: the oldest commit time.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>List, undo: the newest commit time.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>List: the fewest rows that a listed transaction has changed.</summary>
    public long? MinRows { get; init; }

    /// <summary>List: how many of the newest transactions to show. Diff in table format: how many rows of each table. 0: all.</summary>
    public int? Limit { get; init; }

    /// <summary>Diff: the earlier state. Recover: the state of the table, unless <see cref="Xid"/> is given.</summary>
    public HistoryPoint? From { get; init; }

    /// <summary>Diff: the later state; null: the present.</summary>
    public HistoryPoint? To { get; init; }

    /// <summary>The branch to work on instead of the cluster. Diff compares the branch with the point at which it was created.</summary>
    public string? Branch { get; init; }

    /// <summary>The superuser's password in <see cref="Branch"/>, for a command that writes there.</summary>
    public string? BranchPassword { get; init; }

    /// <summary>Diff: the SQL may repeat what the branch's own script has done.</summary>
    public bool WithScript { get; init; }

    /// <summary>Recover: the new table's name as in SQL.</summary>
    public string? As { get; init; }

    /// <summary>Recover: the existing table is refilled with the old rows, and no new table is created.</summary>
    public bool Replace { get; init; }

    /// <summary>
    /// Recover: if set, the calling program takes the snapshot of the present state. The command asks for the snapshot by writing this line
    /// to standard error. The caller answers with one line on standard input: the sentence that tells the user how to get back.
    /// </summary>
    public string? SnapshotPrompt { get; init; }

    /// <summary>Undo: the SQL is run instead of printed.</summary>
    public bool Apply { get; init; }

    /// <summary>Undo: rows in conflict are left as they are.</summary>
    public bool SkipConflicts { get; init; }

    /// <summary>Undo: an updated row is found by its key, and only the columns that the update changed are set back.</summary>
    public bool ChangedColumns { get; init; }

    /// <summary>Undo: only a transaction's row changes are undone, and its DDL stays.</summary>
    public bool RowsOnly { get; init; }

    /// <summary>Whether the command changes the live database.</summary>
    [JsonIgnore]
    public bool Writes => Verb == HistoryVerb.Recover || Apply;

    /// <summary>A command line for a message, such as <c>./redoubt undo 8812 --apply --name shop</c>.</summary>
    public string Advice(string arguments)
    {
        // Transaction IDs of a branch are its own. Without --branch, the same ID would name a different transaction of the cluster.
        bool isOnBranch = Branch is not null && arguments.Split(' ')[0] is "history" or "undo" or "recover";
        return $"{Command ?? "redoubt"} {arguments}{(isOnBranch ? $" --branch {Branch}" : "")} {ClusterArguments}".TrimEnd();
    }
}
