using System.Diagnostics;
using System.Text;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.History.Undo;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Undo;

/// <summary>A live database with one committed transaction, and the states around that commit.</summary>
internal sealed class Mistake(Database live) : IAsyncDisposable
{
    private UndoOrder? _order;

    public Database Live => live;

    public StockTimeline Timeline { get; private set; } = new(live);

    public Commit Commit => Order.Commits[0];

    /// <summary>For a test that calls the engine itself.</summary>
    public UndoOrder Order => _order!;

    public static async Task<Mistake> MakeAsync(
        StockServers servers, string schema, string mistake, string since = "", int major = 17, string options = "ENCODING 'UTF8'")
    {
        var made = new Mistake(await servers.CreateAsync(schema, major, options));
        await made.CommitAsync(mistake);
        await made.Live.RunAsync($"SELECT; {since}");
        return made;
    }

    /// <summary>Every row of every table, with its table's name.</summary>
    public static async Task<List<string>> RowsAsync(Database database)
    {
        await using var session = await database.OpenAsync(default);
        var queries = await session.TextsAsync(
            "SELECT format('SELECT %L || ROW(t.*)::text FROM ONLY %s t', relname, oid::regclass) FROM pg_class "
            + "WHERE relkind = 'r' AND oid >= 16384 AND relpersistence <> 't'", default);
        return [.. (await session.TextsAsync(string.Join(" UNION ALL ", queries), default)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Forgets the history, and commits the mistake.</summary>
    public async Task CommitAsync(string sql)
    {
        await Timeline.DisposeAsync();
        Timeline = new StockTimeline(live);
        _order = new UndoOrder(new HistoryRequest(HistoryVerb.Undo), [await ThenAsync(sql)], Timeline, _ => Task.FromResult(live));
    }

    /// <summary>Adds a transaction to the history. As on a branch, the earlier state has its writes, aborted.</summary>
    public async Task<Commit> ThenAsync(string sql, string? rewritten = null)
    {
        await live.RunAsync($"BEGIN; {sql}; ROLLBACK");
        await Timeline.KeepAsync();
        return await Timeline.CommitAsync(sql, isDdl: rewritten is not null, rewritten);
    }

    public UndoOrder With(bool apply = true, bool skip = false, HistoryOutput output = HistoryOutput.Table) =>
        Order with { Request = Order.Request with { Apply = apply, SkipConflicts = skip, Output = output } };

    public Task<(int Status, string Output, string Notes)> UndoAsync(
        bool apply = true, bool skip = false, HistoryOutput output = HistoryOutput.Table) => UndoAsync(With(apply, skip, output));

    /// <summary>Applies an undo that must succeed, and adds it to the history.</summary>
    public async Task<Commit> TakeBackAsync(params Commit[] commits)
    {
        var reversal = await UndoRun.RunAsync(With() with { Commits = commits }, default);
        await reversal.DisposeAsync();
        return await Timeline.AddAsync(Assert.NotNull(reversal.AppliedAs), reversal.Marks);
    }

    public static async Task<(int Status, string Output, string Notes)> UndoAsync(UndoOrder order)
    {
        await using var reversal = await UndoRun.RunAsync(order, default);
        using var printed = new MemoryStream();
        await using var notes = new StringWriter();
        int status = await UndoReport.WriteAsync(reversal, new Terminal(printed, notes), default);
        return (status, Encoding.UTF8.GetString(printed.ToArray()), notes.ToString());
    }

    /// <summary>Runs a script with the database's own settings and a psql that goes on after errors; the result is its errors.</summary>
    public async Task<string> PsqlAsync(string script)
    {
        // The build of PostgreSQL 19 has no psql.
        var tools = File.Exists(Path.Combine(live.Bin, "psql")) ? live : live with { Bin = await PostgresBinaries.EnsureAsync(18) };
        var start = tools.Client("psql", ["-Xq", "-v", "ON_ERROR_ROLLBACK=on", "-o", "/dev/null"]);
        start.Environment.Remove("PGOPTIONS");
        start.RedirectStandardInput = start.RedirectStandardError = true;
        using var psql = Process.Start(start)!;
        var errors = psql.StandardError.ReadToEndAsync();
        await psql.StandardInput.WriteAsync(script);
        psql.StandardInput.Close();
        await psql.WaitForExitAsync();
        return await errors;
    }

    /// <summary>Asserts that every table is as it was before the commit.</summary>
    public async Task AssertRestoredAsync() =>
        Assert.Equal(await RowsAsync(Timeline.At(Commit.End - 1)), await RowsAsync(live));

    /// <summary>All rows, with spaces between them.</summary>
    public async Task<string> RowsAsync() => string.Join(' ', await RowsAsync(live));

    public async ValueTask DisposeAsync()
    {
        await Timeline.DisposeAsync();
        await StockServers.DropAsync(live);
    }
}
