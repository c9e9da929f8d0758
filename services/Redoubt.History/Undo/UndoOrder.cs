using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Undo;

/// <summary>The transactions to undo and the database to undo them in. It also builds the undo's refusals and advice.</summary>
/// <param name="Commits">The transactions, which are all of one database, oldest first.</param>
/// <param name="Target">Gives the database as it is now. Without <c>--apply</c> the writes there are rolled back.</param>
internal sealed record UndoOrder(
    HistoryRequest Request, IReadOnlyList<Commit> Commits, ITimeline Timeline, Func<CancellationToken, Task<Database>> Target)
{
    private const int MostNamed = 50;

    /// <summary>Runs under the locks, and throws if another undo of a transaction has committed meanwhile.</summary>
    public Func<CancellationToken, Task> RefuseRepeat { get; init; } = _ => Task.CompletedTask;

    /// <summary>The id of the cluster's or the branch's volume; empty on stock PostgreSQL.</summary>
    public string Volume { get; init; } = "";

    public IReadOnlyList<Standing> Standings { get; init; } = [];

    public TimeSpan LockWait { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Gets a line now and then during long work.</summary>
    public TextWriter Progress { get; init; } = TextWriter.Null;

    /// <summary>The transactions' name for the middle of a sentence. It takes a verb in the singular.</summary>
    public string Name => Commits is [var only] ? $"transaction {only.Xid}" : $"the series of {Commits.Count} transactions";

    /// <summary><see cref="Name"/> for the beginning of a sentence.</summary>
    public string Subject => $"T{Name[1..]}";

    /// <summary>A request to recover from the state before the transactions.</summary>
    public HistoryRequest Point => Remedy.Beside(Request) with { Xid = Commits[0].Xid };

    /// <summary>A command that undoes the same transactions in the same way, with one more option.</summary>
    public string Again(string option)
    {
        (bool IsGiven, string Name)[] flags =
        [
            (true, option), (Request.Apply, "--apply"), (Request.SkipConflicts, "--skip-conflicts"),
            (Request.ChangedColumns, "--changed-columns"), (Request.RowsOnly, "--rows-only"),
        ];
        string which = Commits.Count > MostNamed && Request.Table is { } table
            ? $"--since {PlainText.Time(Commits.Min(commit => commit.Time))} --until {PlainText.Time(Commits.Max(commit => commit.Time))} "
                + $"--table {UserText.ShellWord(table)}{(Request.Database is { } name ? $" --database {UserText.ShellWord(name)}" : "")}"
            : string.Join(' ', Commits.Select(commit => commit.Xid));
        return Request.Advice($"undo {which} {string.Join(' ', flags.Where(flag => flag.IsGiven).Select(flag => flag.Name))}");
    }

    public Remedy Recovery(RecoveryScope scope, IReadOnlyList<string> names, bool replace = false) =>
        Remedy.Recover(Point, scope, names, replace);

    public Remedy Copy(RecoveryScope scope, string name) => Remedy.Copy(Point, scope, name, Commits[0].End - 1);

    public Remedy RowsOnly() =>
        new(Request with { RowsOnly = true, Apply = false }, Again("--rows-only"), "undoes its rows, and keeps the rest");

    /// <param name="because">Completes "cannot be undone, because".</param>
    /// <param name="remedies">The best first. The command adds a copy of the database, and a branch.</param>
    public HistoryException Refusal(string because, params IReadOnlyList<Remedy> remedies) =>
        new(PlainText.Of($"{Subject} cannot be undone, because {because}.")) { Remedies = remedies };

    /// <summary>The error for a table that still exists, by its name before the commit.</summary>
    public HistoryException TableRefusal(string because, string table) => Refusal(because, Copy(RecoveryScope.Table, table));
}
