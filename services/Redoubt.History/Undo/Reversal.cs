using System.Globalization;
using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Undo;

/// <summary>
/// Undoes one transaction (decision 0208). It refuses DDL, stages the inverse rows, locks the tables, and locates the rows. Then it tries
/// the writes until they succeed, setting aside the rows that fail. It keeps the last attempt only if the user asked for that. The rows
/// stay in the session's temporary tables until it is disposed, for <see cref="UndoReport"/>.
/// </summary>
internal sealed class Reversal : IAsyncDisposable
{
    private const int MostAttempts = 100;

    private NpgsqlConnection? _session;

    private Reversal(UndoOrder order) => Order = order;

    public UndoOrder Order { get; }

    /// <summary>Has the stages and the conflicts. There is none unless <see cref="Plan"/> has tables.</summary>
    public NpgsqlConnection Session => _session ?? throw new InvalidOperationException("No row was staged.");

    /// <summary>Its tables are those that the transaction changed, also if all their rows are in conflict.</summary>
    public ChangePlan Plan { get; private set; } = new([], new Suspension([], []), []);

    /// <summary>PL/pgSQL that fails if the tables were altered after the plan was made.</summary>
    public string Guard { get; private set; } = "";

    /// <summary>Rows that cannot be undone.</summary>
    public long ConflictCount { get; private set; }

    /// <summary>Rows that can.</summary>
    public long RowCount => Plan.Tables.Sum(table => table.Count) - ConflictCount;

    /// <summary>There are conflicts, and the user has not allowed skipping them.</summary>
    public bool IsBlocked => ConflictCount > 0 && !Order.Request.SkipConflicts;

    /// <summary>It has stopped before the locks: it inserts rows without a key, some of which an earlier undo may have left.</summary>
    public bool CouldDuplicate => Order.WasRedone && Plan.Tables.Any(table => !table.IsKeyed && table.Inserts > 0);

    /// <summary>The undo's own transaction, if it has committed.</summary>
    public ulong? AppliedAs { get; private set; }

    /// <summary>Sentences about what is not restored.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The call that tells the log which transaction is undone.</summary>
    public string Mark => $"pg_logical_emit_message(true, '{Commit.UndoPrefix}', '{Order.Commit.Xid}')";

    /// <exception cref="HistoryException">It is refused or has failed.</exception>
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
            throw new HistoryException(PlainText.Of(e.SqlState == PostgresErrorCodes.RaiseException
                ? e.MessageText
                : $"The undo has failed ({e.MessageText}), and nothing was changed; remove the cause and try again."), e);
        }
        catch
        {
            await reversal.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _session?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task RunAsync(CancellationToken cancellation)
    {
        await using var reader = await RowReader.OpenAsync(Order.Before, Order.After, cancellation);
        await SchemaChanges.RefuseAsync(Order, reader, cancellation);
        var tables = await reader.TablesAsync(cancellation);
        string[] unlogged = [.. tables.Where(pair => pair.Table is { Kind: 'r', IsUnlogged: true }).Select(pair => pair.Table.Display)];
        if (unlogged.Length > 0)
        {
            Notes.Add($"Unlogged tables have no history, so changes to them are not undone: {string.Join(", ", unlogged.Take(10))}"
                + (unlogged.Length > 10 ? $" and {unlogged.Length - 10} more." : "."));
        }

        TablePair[] pairs = [.. tables.Where(pair => pair.MayDiffer(Order.Changed))];
        if (pairs.Length == 0)
        {
            return;
        }

        _session = await (await Order.Target(cancellation)).OpenAsync(cancellation);
        var versions = Order.Request.SkipConflicts ? new RowVersions(Session, reader) : null;
        await Session.ExecuteAsync(
            string.Concat(ChangeScript.Settings.Select(setting => $"SET {setting.Name} = '{setting.Value}';"))
            + $"SET idle_in_transaction_session_timeout = '60s'; {Conflicts.Create}; {(versions is null ? "" : RowVersions.Create)}",
            cancellation);
        var definitions = await Definitions.ReadAsync(Session, pairs.Select(pair => pair.Table.Oid), cancellation);
        var staging = new Staging(Order, reader, Session, versions);
        Plan = await ChangePlan.ReadAsync(Session, await staging.RunAsync(pairs, cancellation), cancellation);
        Notes.AddRange(staging.Notes);
        if (Plan.Tables.Count > 0 && !CouldDuplicate)
        {
            var conflicts = new Conflicts(Session);
            await staging.FindLostLargeObjectsAsync(Plan.Tables, conflicts, cancellation);
            Guard = definitions.Guard(Plan.Tables);
            await TableLocks.BeginAsync(Session, Plan, Guard, Order.LockWait, cancellation);
            await Order.RefuseRepeat(cancellation);
            await LocateAsync(conflicts, cancellation);
            await AttemptAsync(conflicts, versions, cancellation);
            ConflictCount = conflicts.Count;
            await FinishAsync(cancellation);
        }
    }

    private async Task LocateAsync(Conflicts conflicts, CancellationToken cancellation)
    {
        foreach (var table in Plan.Tables.Where(table => table.Count > table.Inserts))
        {
            await Session.ExecuteAsync(table.IsKeyed ? table.Locate : $"{table.Locate};\n{table.LocateByValue}", cancellation);
            await conflicts.AddAsync(table.IsGone, cancellation);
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
                throw Order.Refusal($"each skipped row of table {table} puts further rows in conflict", table);
            }

            await Session.ExecuteAsync("ROLLBACK TO attempt; RELEASE attempt", cancellation);
            foreach (var (changes, rows, reason) in failures)
            {
                await conflicts.AddAsync(changes, rows, reason, cancellation);
            }

            if (attempt >= 3)
            {
                await Chains.FollowAsync(Session, Plan, conflicts, cancellation);
            }
        }
    }

    /// <summary>It commits in any case, because the temporary tables have changed.</summary>
    private async Task FinishAsync(CancellationToken cancellation)
    {
        bool applies = Order.Request.Apply && !IsBlocked && RowCount > 0;
        await Session.ExecuteAsync(
            string.Join(";\n", [applies ? $"SELECT {Mark}" : "ROLLBACK TO attempt", .. Plan.Suspension.End]), cancellation);
        string xid = (await Session.ScalarAsync<string>("SELECT pg_current_xact_id()::text", cancellation))!;
        try
        {
            await Session.ExecuteAsync("COMMIT", CancellationToken.None);
        }
        catch (NpgsqlException e) when (applies)
        {
            throw new HistoryException(
                $"The connection failed while the undo was committing ({e.Message}); run the command again, which never applies it twice.",
                e);
        }

        AppliedAs = applies ? ulong.Parse(xid, CultureInfo.InvariantCulture) : null;
    }
}
