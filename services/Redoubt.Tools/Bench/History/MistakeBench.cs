using System.Diagnostics;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using static Redoubt.Tools.Bench.History.HistoryBench;

namespace Redoubt.Tools.Bench.History;

/// <summary>Times the undo of a DELETE and the recovery of a dropped table, against point-in-time recovery of a stock server.</summary>
/// <param name="mib">Size of the table that the rows are deleted from.</param>
/// <param name="rows">How many rows are deleted.</param>
/// <param name="tableMiB">Size of the table that is dropped; 0: no table is dropped.</param>
internal sealed class MistakeBench(BenchRun run, int mib, int rows, int tableMiB) : Measurement(run)
{
    private const int PagesPerMiB = 128, RowsPerPage = 58;
    private const string Row = "i, rpad(md5(i::text), 100, '.')", Drop = "DROP TABLE invoices";
    private const string Sum = "SELECT count(*) || ' ' || sum(hashtext(t::text)) FROM";

    private string Deleted => $"orders t WHERE id <= {rows}";

    public async Task RunAsync()
    {
        RequireFree((2L * (mib + tableMiB)) + (3L * Options.Copies * (tableMiB + (mib / 10))) + (2 * CacheMiB), "--mib");
        var (ours, stock) = await Run.InTurnAsync(RedoubtAsync, StockAsync);
        string restore = $"stock {Options.Postgres}: restore, replay";
        Report.Add($"undo of {rows} rows, {mib} MiB", "s", ours.Undo, stock.Undo, $"{restore}, COPY of the rows");
        if (tableMiB > 0)
        {
            Report.Add($"recovery of a dropped table, {tableMiB} MiB", "s", ours.Recover, stock.Recover, $"{restore}, pg_dump | psql");
            Report.Notes.Add("The deleted rows fill their pages, and the table's other rows take a page each. "
                + "Stock restores a base backup from just before the mistake by copying it on the same disk, and has no standby.");
        }
    }

    private async Task FillAsync(string server)
    {
        long spread = Math.Max(0, ((long)mib * PagesPerMiB) - (rows / RowsPerPage));
        await RunAsync("CREATE TABLE orders (id int PRIMARY KEY, note text) WITH (autovacuum_enabled = off); "
            + $"INSERT INTO orders SELECT {Row} FROM generate_series(1, {rows}) i; ALTER TABLE orders SET (fillfactor = 10)");
        await RunAsync($"INSERT INTO orders SELECT {rows} + i, repeat('x', 400) FROM generate_series(1, {spread}) i");
        await RunAsync("ALTER TABLE orders RESET (fillfactor); ANALYZE orders (id)");
        if (tableMiB > 0)
        {
            await RunAsync($"CREATE TABLE invoices (id, note) WITH (autovacuum_enabled = off) AS SELECT {Row} "
                + $"FROM generate_series(1, {(long)tableMiB * PagesPerMiB * RowsPerPage}) i; ALTER TABLE invoices ADD PRIMARY KEY (id)");
        }

        Task RunAsync(string sql) => ExecuteAsync(server, sql);
    }

    private Task<string> SumAsync(string server, string from) => QueryAsync<string>(server, $"{Sum} {from}");

    private async Task<(double Undo, double Recover)> RedoubtAsync()
    {
        Say($"filling a cluster with {mib} MiB");
        await using var cluster = await StartRedoubtAsync(Options with { History = Unlimited }, cacheSizeMb: CacheMiB);
        await using var control = new ControlServer(cluster.Supervisor, cluster.Paths.ControlSocket);
        string server = cluster.ConnectionString;
        await FillAsync(server);
        await cluster.SettleAsync(Cancellation);
        string expected = await SumAsync(server, Deleted);
        List<double> undos = [];
        Say($"undoing a DELETE of {rows} rows");
        while (undos.Count < Runs)
        {
            string xid = await CommitAsync(server, $"DELETE FROM {Deleted}", Cancellation);
            undos.Add((await CommandAsync(cluster, ["undo", xid, "--apply"])).Seconds);
            Require(await SumAsync(server, Deleted) == expected, "The undo has not restored the rows");
        }

        if (tableMiB == 0)
        {
            return (Median(undos), 0);
        }

        Say($"recovering a table of {tableMiB} MiB");
        expected = await SumAsync(server, "invoices t");
        string drop = await CommitAsync(server, Drop, Cancellation);
        var (seconds, _) = await CommandAsync(cluster, ["recover", "table", "invoices", "--before", drop]);
        Require(await SumAsync(server, "invoices t") == expected, "The recovered table has other rows");
        return (Median(undos), seconds);
    }

    private async Task<(double Undo, double Recover)> StockAsync()
    {
        string psql = PostgresBinaries.RequireClient("psql", Options.Postgres);
        string dump = PostgresBinaries.RequireClient("pg_dump", Options.Postgres);
        Say($"filling a stock server with {mib} MiB");
        await using var stock = await StartStockAsync();
        var live = stock.Primary;
        string server = stock.ConnectionString;
        await FillAsync(server);
        string expected = await SumAsync(server, Deleted);
        await live.StopAsync(fast: true, Cancellation);

        // The stopped server stands for its base backup, so this copy is the restore.
        Say("restoring a second stock server");
        string folder = Path.Combine(Path.GetDirectoryName(live.Folder)!, "past");
        await using var past = new StockPostgres(live.Version, live.BinFolder, folder) { TcpPort = FreePorts.Take(1)[0] };
        var restoring = Stopwatch.StartNew();
        past.CopyDataFrom(live.DataFolder);
        restoring.Stop();
        await stock.StartPrimaryAsync(Cancellation);
        string xid = await CommitAsync(server, $"DELETE FROM {Deleted}; {(tableMiB > 0 ? Drop : "")}", Cancellation);
        restoring.Start();
        await ReplayAsync(past, live, xid);
        restoring.Stop();

        double undo = await PipeAsync([psql, "-Xc", $"COPY (SELECT * FROM {Deleted}) TO STDOUT"], "--command=COPY orders FROM STDIN");
        Require(await SumAsync(server, Deleted) == expected, "Stock has not restored the rows");
        return (undo, tableMiB > 0 ? await PipeAsync([dump, "--table=invoices"], "--file=-") : 0);

        async Task<double> PipeAsync(string[] reader, string input)
        {
            const string Pipe = """set -o pipefail; "${@:4}" | "$1" -Xq1 -v ON_ERROR_STOP=1 "$2" "$3" """;
            string from = LocalDatabase.Uri($"{past.Port}"), to = LocalDatabase.Uri($"{live.Port}");
            var clock = Stopwatch.StartNew();
            var run = await Tool.RunAsync("bash", ["-c", Pipe, "pipe", psql, input, to, .. reader, from], cancellation: Cancellation);
            return run.ExitCode == 0
                ? (restoring.Elapsed + clock.Elapsed).TotalSeconds
                : throw new CliException($"Copying from the restored stock server has failed: {run.LastLine}");
        }
    }

    private async Task ReplayAsync(StockPostgres past, StockPostgres live, string xid)
    {
        await File.WriteAllTextAsync(Path.Combine(past.DataFolder, "recovery.signal"), "", Cancellation);
        past.OwnData();
        past.ServerEnvironment["ARCHIVE"] = Path.Combine(live.DataFolder, "pg_wal");
        var settings = new Dictionary<string, string>(Options.Settings)
        {
            ["unix_socket_directories"] = "",
            ["fsync"] = "off",
            ["restore_command"] = "cp \"$ARCHIVE/%f\" %p",
            ["recovery_target_xid"] = xid,
            ["recovery_target_inclusive"] = "off",

            // A paused standby would keep the lock of the DROP TABLE, and pg_dump would wait for it.
            ["recovery_target_action"] = "promote",
        };
        await past.StartAsync(settings, Cancellation);
        while (await past.ScalarAsync("SELECT pg_is_in_recovery()::text", Cancellation) != "false")
        {
            await Task.Delay(10, Cancellation);
        }
    }
}
