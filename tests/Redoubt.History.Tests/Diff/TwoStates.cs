using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Diff;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Diff;

/// <summary>A database before and after some statements, with PostgreSQL as the judge of a script.</summary>
internal sealed class TwoStates(Database before, Database after, ChangedBlocks exact) : IAsyncDisposable
{
    private const string Files = """
        SELECT oid::regclass::text, pg_relation_filenode(oid), CASE relkind WHEN 'S' THEN 'last_value, is_called' ELSE 'xmin' END
        FROM pg_class WHERE relkind IN ('r', 'm', 'S') AND relispopulated AND NOT relisshared AND relpersistence = 'p'
        """;

    private const string Contents = """
        SELECT CASE relkind WHEN 'S' THEN format('SELECT concat(%L, last_value, is_called) FROM %s', oid::regclass, oid::regclass)
          ELSE format('SELECT concat(%L, ROW(t.*)) FROM ONLY %s t', oid::regclass, oid::regclass) END
        FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'm', 'S') AND relispopulated AND relpersistence = 'p'
        UNION ALL SELECT 'SELECT concat(oid, lomowner::regrole, md5(lo_get(oid))) FROM pg_largeobject_metadata'
        """;

    public Database Before => before;

    public Database After => after;

    /// <summary>Just the blocks in which the states show different tuples.</summary>
    public ChangedBlocks Exact => exact;

    public bool IsMasked { get; set; }

    /// <summary>Of the last run.</summary>
    public string Notes { get; private set; } = "";

    /// <summary>Each of <paramref name="changes"/> is a transaction of its own.</summary>
    public static async Task<TwoStates> OfAsync(Database database, params string[] changes)
    {
        var before = await StockServers.CopyAsync(database);
        foreach (string change in changes)
        {
            await PsqlAsync(database, change);
        }

        var (then, now) = (await TuplesAsync(before), await TuplesAsync(database));
        then.SymmetricExceptWith(now);
        return new TwoStates(before, database, new ChangedBlocks(then.GroupBy(tuple => tuple.File, tuple => tuple.Block).ToDictionary(
            file => new FileId(1663, file.Key),
            IReadOnlyList<BlockRange> (file) => [.. file.Distinct().Order().Select(block => new BlockRange(block, 1))])));
    }

    public static Task<string> PsqlAsync(Database database, string script)
    {
        var start = database.Client("psql", ["-X", "-q", "-v", "ON_ERROR_STOP=1"]);
        start.Environment.Remove("PGOPTIONS");
        start.Environment["PGCLIENTENCODING"] = "UTF8";
        return RunAsync(start, script);
    }

    public async Task<string> DiffAsync(HistoryOutput form, string? table = null, int? limit = null, ChangedBlocks? changed = null)
    {
        var copy = form == HistoryOutput.Sql ? await StockServers.CopyAsync(before) : before;
        using var output = new MemoryStream();
        using var notes = new StringWriter();
        try
        {
            var request = new HistoryRequest(HistoryVerb.Diff) { Output = form, Table = table, Limit = limit };
            await new DiffRun(request, new Terminal(output, notes), Path.GetTempPath())
                .RunAsync([new StatePair(copy, after, changed ?? exact) { IsMasked = IsMasked }], default);
        }
        catch (HistoryException)
        {
            Assert.Equal(0, output.Length);
            throw;
        }
        finally
        {
            await (copy == before ? Task.CompletedTask : StockServers.DropAsync(copy));
        }

        Notes = notes.ToString();
        return Encoding.UTF8.GetString(output.ToArray()).Replace(after.Name, "app", StringComparison.Ordinal);
    }

    /// <summary>The one database of the document.</summary>
    public async Task<JsonElement> JsonAsync(string? table = null) => Assert.Single(
        JsonElement.Parse(await DiffAsync(HistoryOutput.Json, table)).GetProperty("databases").EnumerateArray());

    /// <summary>Applies the script to a copy of the earlier state, which must then equal the later one.</summary>
    public async Task<string> AssertScriptAsync(ChangedBlocks? changed = null, string? table = null)
    {
        string script = await DiffAsync(HistoryOutput.Sql, table, changed: changed);
        TestContext.Current.TestOutputHelper?.WriteLine(script[..Math.Min(script.Length, 20_000)]);
        var copy = await StockServers.CopyAsync(before);
        await PsqlAsync(copy, $"SET search_path = ''; SET standard_conforming_strings = off; SET DateStyle = 'German';\n{script}");
        Assert.Equal(await DumpAsync(after), await DumpAsync(copy));
        Assert.Equal(await RowsAsync(after), await RowsAsync(copy));
        await StockServers.DropAsync(copy);
        return script;
    }

    public async ValueTask DisposeAsync()
    {
        await StockServers.DropAsync(before);
        await StockServers.DropAsync(after);
    }

    private static async Task<HashSet<(uint File, uint Block, string Version)>> TuplesAsync(Database database)
    {
        await using var session = await database.OpenAsync(default);
        var scans = await session.RowsAsync(
            Files,
            row => $"SELECT {row.GetFieldValue<uint>(1)}::oid, (ctid::text::point)[0]::int8, concat(ctid, {row.GetString(2)}) "
                + $"FROM ONLY {row.GetString(0)}",
            default);
        return
        [
            .. await session.RowsAsync(
                string.Join(" UNION ALL ", scans), row => (row.GetFieldValue<uint>(0), (uint)row.GetInt64(1), row.GetString(2)),
                default, 0),
        ];
    }

    private static async Task<List<string>> RowsAsync(Database database)
    {
        await using var session = await database.OpenAsync(default);
        string all = string.Join(" UNION ALL ", await session.TextsAsync(Contents, default));
        return [.. (await session.TextsAsync(all, default, 0)).Order(StringComparer.Ordinal)];
    }

    private static async Task<string> DumpAsync(Database database) => string.Join(
        '\n',
        (await RunAsync(database.Client("pg_dump", ["--schema-only"]), "")).Split('\n').Where(line => !line.StartsWith('\\')));

    private static async Task<string> RunAsync(ProcessStartInfo start, string input)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It has ended early, and says why.
        }

        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, await errors);
        return await output;
    }
}
