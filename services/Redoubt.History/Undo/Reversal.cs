using System.Globalization;
using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Undoes transactions (decisions 0208 and 0248). It stages the inverse rows, traces those that have moved, locks the tables, and locates
/// the rows. Then it tries the writes until they succeed, setting aside the rows that fail. It keeps the last attempt only if the user
/// asked for that. The rows stay in the session's temporary tables until it is disposed, for <see cref="UndoReport"/>.
/// </summary>
internal sealed class Reversal(UndoOrder order) : IAsyncDisposable
{
    private const int MostAttempts = 100, AttemptsBeforeChains = 3;

    private readonly Workspace _workspace = new(order.Target);

    public UndoOrder Order { get; } = order;

    /// <summary>The session with the stages and the conflicts. It exists only if <see cref="Plan"/> has tables.</summary>
    public NpgsqlConnection Session => _workspace.Session;

    public string Database { get; private set; } = "";

    /// <summary>Has the tables that the transactions changed, even if all their rows are in conflict.</summary>
    public ChangePlan Plan { get; private set; } = new([], new Suspension([], []), []);

    /// <summary>PL/pgSQL that fails if the tables were altered after the plan was made.</summary>
    public string Guard { get; private set; } = "";

    /// <summary>PL/pgSQL that fails if deleted rows may have come back after the plan was made. None if it inserts no row.</summary>
    public string[] RepeatGuard { get; private set; } = [];

    public long ConflictCount { get; private set; }

    public long RowCount => Plan.Tables.Sum(table => table.Count) - ConflictCount;

    /// <summary>There are conflicts, and the user has not allowed skipping them.</summary>
    public bool IsBlocked => ConflictCount > 0 && !Order.Request.SkipConflicts;

    /// <summary>The undo has stopped before the locks, because it inserts rows that an earlier undo may have left in place.</summary>
    public bool CouldDuplicate => Order.Standings.Any(standing => standing.IsPartlyRedone) && Plan.Tables.Any(table => table.Inserts > 0);

    /// <summary>The undo's own transaction, if it has committed.</summary>
    public ulong? AppliedAs { get; private set; }

    /// <summary>Sentences about what is not restored.</summary>
    public List<string> Notes { get; } = [];

    public IEnumerable<ulong> Marks => Order.Commits.Select(commit => commit.Xid).Concat(ConflictCount == 0 ? [Mark.Whole] : []);

    /// <summary>The statements that record this undo for later scripts; see <see cref="Receipts"/>.</summary>
    public string[] Receipt =>
    [
        .. Refilled.Length == 0 ? [] : (string[])[Receipts.OfUndo(Roots)],
        .. ConflictCount == 0 && TakenBack.Length > 0 ? [Receipts.Withdraw(TakenBack)] : (string[])[],
    ];

    private ulong[] TakenBack => [.. Order.Commits.Where(commit => commit.Undoes.Any()).Select(commit => commit.Xid)];

    private uint[] Refilled => [.. Plan.Tables.Where(table => table.Inserts > 0).Select(table => table.Target.Table.Oid)];

    private ulong[] Roots => [.. Order.Standings.SelectMany(standing => standing.Roots).DefaultIfEmpty(Order.Commits[0].Xid)];

    public static async Task<Reversal> RunAsync(UndoOrder order, CancellationToken cancellation)
    {
        var reversal = new Reversal(order);
        try
        {
            await reversal.RunAsync(cancellation);
            return reversal;
        }
        catch (PostgresException e)
        {
            await reversal.DisposeAsync();
            string reason = PlainText.Of(e.MessageText);
            throw e.SqlState == PostgresErrorCodes.RaiseException
                ? new HistoryException(reason, e)
                : new HistoryException($"The undo has failed ({reason}), and nothing was changed", "remove the cause and try again.", e);
        }
        catch
        {
            await reversal.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _workspace.DisposeAsync();

    private async Task RunAsync(CancellationToken cancellation)
    {
        var inverse = new Inverse(Order, _workspace);
        var stages = await inverse.StageAsync(cancellation);
        Database = inverse.Database!;
        Notes.AddRange(inverse.Notes.Distinct());
        if (stages.Count == 0)
        {
            return;
        }

        if (await ExtensionStorage.OwnerAsync(Session, stages.ConvertAll(stage => stage.Changes.Target.Table), cancellation) is { } owner)
        {
            throw Order.Refusal($"an extension keeps rows of {owner} in a form in which no constraint can be checked");
        }

        var versions = Order.Request.SkipConflicts ? new RowVersions(_workspace) : null;
        var carried = await PrepareAsync(stages, versions, cancellation);
        Plan = await _workspace.LookUpAsync(
            stages.Count, () => ChangePlan.ReadAsync(Session, stages.Select(stage => stage.Changes), cancellation), cancellation);
        if (Plan.Tables.Count > 0 && !CouldDuplicate)
        {
            var conflicts = new Conflicts(Session);
            await inverse.AddConflictsAsync(conflicts, cancellation);
            await inverse.Sequences.CheckAsync(Session, Plan, cancellation);
            Notes.AddRange(Plan.Suspension.Notes);
            Notes.AddRange(await Subscribers.NotesAsync(Session, Plan, cancellation));
            Guard = _workspace.Definitions.Guard(Plan.Tables);
            await TableLocks.BeginAsync(Session, Plan, Guard, Order.LockWait, cancellation);
            RepeatGuard = Refilled.Length == 0 ? [] : [await Receipts.GuardAsync(Session, Roots, Refilled, cancellation)];
            await Order.RefuseRepeat(cancellation);
            await LocateAsync(conflicts, carried, cancellation);
            await FindRecoveredAsync(conflicts, cancellation);
            await AttemptAsync(conflicts, versions, cancellation);
            ConflictCount = conflicts.Count;
            if (ConflictCount > 0 && !IsBlocked)
            {
                // An extension may move rows between its tables, and half of such a move would lose them or leave them twice.
                await ExtensionStorage.RefuseElsewhereAsync(Session, Plan.Tables.Select(table => table.Target.Table.Oid), cancellation);
            }

            await FinishAsync(cancellation);
        }
    }

    /// <summary>Updates the stages to expect the present row versions that stand for the staged ones.</summary>
    private async Task<Dictionary<TableChanges, ChangedColumns>> PrepareAsync(
        List<Stage> stages, RowVersions? versions, CancellationToken cancellation)
    {
        List<Stage> moved = [];
        foreach (var stage in stages.Where(stage => stage.Changes.Count > stage.Changes.Inserts))
        {
            string isLost = $"SELECT count(*) > 0 FROM {stage.Changes.Stage} s WHERE {stage.Changes.IsGone.Condition}";
            if (await Session.ScalarAsync<bool>($"{stage.Changes.Locate}; {isLost}", cancellation))
            {
                moved.Add(stage);
            }
        }

        var later = new LaterWrites(Order, _workspace, moved.ConvertAll(stage => stage.Oid));
        Dictionary<TableChanges, ChangedColumns> carried = [];
        foreach (var stage in stages)
        {
            if (moved.Contains(stage))
            {
                await new Lineage(_workspace, later, stage).TraceAsync(cancellation);
            }

            if (Order.Request.ChangedColumns && stage.Changes.IsKeyed)
            {
                carried[stage.Changes] = new ChangedColumns(_workspace, later, stage);
                await carried[stage.Changes].PrepareAsync(cancellation);
            }
            else if (Order.Request.ChangedColumns && moved.Contains(stage))
            {
                Notes.Add($"Table {stage.Changes.Target.Table.Display} has no lasting key, so --changed-columns cannot follow its rows.");
            }

            await stage.FinishAsync(cancellation);
            if (versions is not null)
            {
                await versions.LinkEqualAsync(stage.Changes, cancellation);
            }
        }

        if (versions is not null)
        {
            await versions.FinishAsync(cancellation);
        }

        return carried;
    }

    private async Task LocateAsync(Conflicts conflicts, Dictionary<TableChanges, ChangedColumns> carried, CancellationToken cancellation)
    {
        foreach (var table in Plan.Tables.Where(table => table.Count > table.Inserts))
        {
            await Session.ExecuteAsync(table.Locate, cancellation);
            await (carried.GetValueOrDefault(table)?.RebaseAsync(conflicts, cancellation) ?? Task.CompletedTask);
            await conflicts.AddAsync(table.IsGone, cancellation);
        }
    }

    /// <summary>A deleted row leaves no version to compare, so only the log can show that a recovery has already brought it back.</summary>
    private async Task FindRecoveredAsync(Conflicts conflicts, CancellationToken cancellation)
    {
        ulong last = Order.Standings.Select(standing => standing.Latest).Concat(Order.Commits).Max(commit => commit.End);
        foreach (var table in Plan.Tables.Where(table => table.Inserts > 0))
        {
            var recoveries = await Order.Timeline.MarkedAsync(Mark.Replaced(table.Target.Table.Oid), Order.Commits[0], cancellation);
            foreach (var found in recoveries.Where(recovery => Mark.SourceOf(recovery) < last))
            {
                if (await Order.Timeline.MarkedAsync(found.Xid, found, cancellation) is [var undo] && undo.Marks.Contains(Mark.Whole)
                    && await Order.Timeline.MarkedAsync(undo.Xid, undo, cancellation) is [])
                {
                    continue;
                }

                string reason = $"transaction {found.Xid} has recovered the table from an earlier point since";
                await conflicts.AddAsync(new Check(table, "s.present IS NULL", reason), cancellation);
            }
        }
    }

    /// <summary>Ends within the savepoint <c>attempt</c>, with the writes of all rows that are not in conflict.</summary>
    private async Task AttemptAsync(Conflicts conflicts, RowVersions? versions, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            if (versions is not null && conflicts.Count > 0)
            {
                await versions.SpreadAsync(Plan.Tables, conflicts, cancellation);
            }

            await Session.ExecuteAsync("SAVEPOINT attempt", cancellation);
            var failures = await Attempt.RunAsync(Session, Plan, cancellation);
            if (failures.Count == 0 || (attempt == MostAttempts && !Order.Request.SkipConflicts))
            {
                return;
            }

            if (attempt == MostAttempts)
            {
                string table = failures[0].Changes.Target.Table.Display;
                throw Order.TableRefusal($"each skipped row of table {table} puts further rows in conflict", table);
            }

            await Session.ExecuteAsync("ROLLBACK TO attempt; RELEASE attempt", cancellation);
            foreach (var (changes, rows, reason) in failures)
            {
                await conflicts.AddAsync(changes, rows, reason, cancellation);
            }

            if (attempt >= AttemptsBeforeChains)
            {
                await Chains.FollowAsync(Session, Plan, conflicts, cancellation);
            }
        }
    }

    /// <summary>Commits even if the writes are rolled back, because the temporary tables have changed.</summary>
    private async Task FinishAsync(CancellationToken cancellation)
    {
        bool applies = Order.Request.Apply && !IsBlocked && RowCount > 0;
        string[] end = applies ? [$"SELECT {Mark.Call(Marks)}", .. Receipt] : ["ROLLBACK TO attempt"];
        await Session.ExecuteAsync(string.Join(";\n", [.. end, .. Plan.Suspension.End]), cancellation);
        string xid = (await Session.ScalarAsync<string>("SELECT pg_current_xact_id()::text", cancellation))!;
        try
        {
            await Session.ExecuteAsync("COMMIT", CancellationToken.None);
        }
        catch (NpgsqlException e) when (applies)
        {
            throw new HistoryException(
                $"The connection failed while the undo was committing ({e.Message})",
                "run the command again, which never applies it twice.", e);
        }

        AppliedAs = applies ? ulong.Parse(xid, CultureInfo.InvariantCulture) : null;
    }
}
