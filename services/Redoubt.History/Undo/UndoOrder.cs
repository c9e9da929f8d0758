using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Undo;

/// <summary>One transaction to undo, and where.</summary>
/// <param name="Request">The user's options.</param>
/// <param name="Commit">The transaction.</param>
/// <param name="Before">Its database just before the commit.</param>
/// <param name="After">Its database just after the commit. Nobody has read its tables yet.</param>
/// <param name="Changed">The blocks in which those differ.</param>
/// <param name="Target">Gives the database as it is now. Without <c>--apply</c> the writes there are rolled back.</param>
internal sealed record UndoOrder(
    HistoryRequest Request, Commit Commit, Database Before, Database After, ChangedBlocks Changed,
    Func<CancellationToken, Task<Database>> Target)
{
    /// <summary>Runs under the locks, and throws if another undo of the transaction has committed meanwhile.</summary>
    public Func<CancellationToken, Task> RefuseRepeat { get; init; } = _ => Task.CompletedTask;

    /// <summary>It has been undone, and that was taken back, perhaps in part.</summary>
    public bool WasRedone { get; init; }

    /// <summary>How long it tries to lock the tables.</summary>
    public TimeSpan LockWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The error for what cannot be undone.</summary>
    /// <param name="because">Completes "cannot be undone, because".</param>
    /// <param name="table">The table whose old state <c>recover table</c> can give, by its name before the commit.</param>
    public HistoryException Refusal(string because, string? table) => new(PlainText.Of(
        $"Transaction {Commit.Xid} cannot be undone, because {because}; " + (table is null
            ? $"a branch at LSN {(Commit.End - 1) >> 32:X}/{(uint)(Commit.End - 1):X} has the state before it."
            : $"run \"{Request.Advice($"recover table {Argument(table)} --before {Commit.Xid}")}\" to get the table as it was.")));

    private static string Argument(string name) => name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.')
        ? name
        : $"'{name.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
