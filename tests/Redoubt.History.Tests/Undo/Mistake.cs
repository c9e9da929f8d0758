using System.Diagnostics;
using System.Globalization;
using System.Text;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;
using Redoubt.History.Undo;
using Redoubt.Local.Toolchain;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Tests.Undo;

/// <summary>A live database with one committed transaction, and the states around that commit.</summary>
internal sealed class Mistake(Database live) : IAsyncDisposable
{
    private UndoOrder? _order;

    public Database Live => live;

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

    /// <summary>As on a branch, the earlier state has the transaction's writes, aborted.</summary>
    public async Task CommitAsync(string sql)
    {
        await DropStatesAsync();
        await live.RunAsync($"BEGIN; {sql}; ROLLBACK");
        var before = await StockServers.CopyAsync(live);
        ulong xid = ulong.Parse(
            (await live.TextsAsync($"BEGIN; SELECT txid_current()::text; {sql}; COMMIT"))[0], CultureInfo.InvariantCulture);
        var after = await StockServers.CopyAsync(live);
        _order = new UndoOrder(
            new HistoryRequest(HistoryVerb.Undo), new Commit(xid, DateTimeOffset.UtcNow, 0, 0x1_0000_0100), before, after,
            await ChangedAsync(before, after), _ => Task.FromResult(live));
    }

    public UndoOrder With(bool apply = true, bool skip = false, HistoryOutput output = HistoryOutput.Table) =>
        Order with { Request = Order.Request with { Apply = apply, SkipConflicts = skip, Output = output } };

    public async Task<(int Status, string Output, string Notes)> UndoAsync(
        bool apply = true, bool skip = false, HistoryOutput output = HistoryOutput.Table)
    {
        await using var reversal = await Reversal.RunAsync(With(apply, skip, output), default);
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
    public async Task AssertRestoredAsync() => Assert.Equal(await RowsAsync(Order.Before), await RowsAsync(live));

    /// <summary>All rows, with spaces between them.</summary>
    public async Task<string> RowsAsync() => string.Join(' ', await RowsAsync(live));

    public async ValueTask DisposeAsync()
    {
        await DropStatesAsync();
        await StockServers.DropAsync(live);
    }

    /// <summary>The blocks whose bytes differ, which stand in for those that the WAL names.</summary>
    private static async Task<ChangedBlocks> ChangedAsync(Database before, Database after)
    {
        var folders = await (before with { Name = "postgres" }).TextsAsync(
            "SELECT current_setting('data_directory') || '/base/' || oid FROM pg_database "
            + $"WHERE datname IN ('{before.Name}', '{after.Name}') ORDER BY datname = '{after.Name}'");
        Dictionary<FileId, IReadOnlyList<BlockRange>> files = [];
        foreach (string name in Directory.GetFiles(folders[1]).Select(path => Path.GetFileName(path)).Where(n => n.All(char.IsAsciiDigit)))
        {
            byte[] old = File.Exists($"{folders[0]}/{name}") ? File.ReadAllBytes($"{folders[0]}/{name}") : [];
            byte[] now = File.ReadAllBytes($"{folders[1]}/{name}");
            files[new FileId(1663, uint.Parse(name, CultureInfo.InvariantCulture))] =
            [
                .. Enumerable.Range(0, now.Length / 8192)
                    .Where(i => i * 8192 >= old.Length || !old.AsSpan(i * 8192, 8192).SequenceEqual(now.AsSpan(i * 8192, 8192)))
                    .Select(i => new BlockRange((uint)i, 1)),
            ];
        }

        return new ChangedBlocks(files);
    }

    private Task DropStatesAsync() =>
        _order is null ? Task.CompletedTask : Task.WhenAll(StockServers.DropAsync(_order.Before), StockServers.DropAsync(_order.After));
}
