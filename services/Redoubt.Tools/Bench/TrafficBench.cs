using Redoubt.Local.Clusters;

namespace Redoubt.Tools.Bench;

/// <summary>
/// Bytes that leave the compute for each transaction: Redoubt's log to its copies, beside what a stock PostgreSQL with full-page writes
/// writes to its volume in one checkpoint cycle of the same length: its log and its data pages.
/// </summary>
internal sealed class TrafficBench(BenchRun run) : Measurement(run)
{
    private const int Clients = 16;

    // Pages that any process of the server wrote, for relations: the checkpoint at the end of the cycle included.
    private const string PagesWritten17 = "SELECT coalesce(sum(writes * op_bytes), 0)::bigint + coalesce(sum(extends * op_bytes), 0)::bigint FROM pg_stat_io WHERE object = 'relation'";
    private const string PagesWritten18 = "SELECT coalesce(sum(write_bytes), 0)::bigint + coalesce(sum(extend_bytes), 0)::bigint FROM pg_stat_io WHERE object = 'relation'";

    public static Benchmark Declaration => new("traffic", run => new TrafficBench(run).RunAsync())
    {
        Summary = "Measure the bytes sent per transaction, against what stock PostgreSQL writes to its disk.",
        Example = "--seconds 30",
        Options = [NumberOption.Seconds(30), NumberOption.Scale(20)],
    };

    public async Task RunAsync()
    {
        Say($"stock PostgreSQL {Options.Postgres}, scale {Options.Scale}, {Clients} clients, {Options.Seconds} s");
        long wal, pages, transactions;
        double steady;
        await using (var stock = await StartStockAsync())
        {
            var bench = new PgBench(stock.ConnectionString);
            await bench.InitializeAsync(Options.Scale, Cancellation);

            // The load has changed every page since the last checkpoint, so these transactions write no full-page images.
            long loaded = await LogEndAsync(stock);
            transactions = (await bench.TransactionsAsync(Clients, Options.Seconds, Cancellation)).Transactions;
            steady = (double)(await LogEndAsync(stock) - loaded) / transactions;
            string written = Options.Postgres >= 18 ? PagesWritten18 : PagesWritten17;
            await stock.Primary.ExecuteAsync("CHECKPOINT", Cancellation);
            long walBefore = await LogEndAsync(stock);
            long pagesBefore = await QueryAsync<long>(stock, written);
            transactions = (await bench.TransactionsAsync(Clients, Options.Seconds, Cancellation)).Transactions;
            await stock.Primary.ExecuteAsync("CHECKPOINT", Cancellation);
            wal = await LogEndAsync(stock) - walBefore;
            pages = await QueryAsync<long>(stock, written) - pagesBefore;
        }

        Say($"Redoubt, {Options.Copies} copies, the same");
        await using var redoubt = await StartRedoubtAsync();
        var ours = new PgBench(redoubt.ConnectionString);
        await ours.InitializeAsync(Options.Scale, Cancellation);
        var before = await SettledAsync(redoubt);
        long done = (await ours.TransactionsAsync(Clients, Options.Seconds, Cancellation)).Transactions;
        var after = await SettledAsync(redoubt);

        double sent = after.LogBytesSent - before.LogBytesSent, received = after.PageBytesReceived - before.PageBytesReceived;
        double stockBytes = (double)(wal + pages) / transactions;
        string peer = $"stock {Options.Postgres}: WAL with full-page images + data pages";
        Report.Add("one copy", "B/tx", sent / Options.Copies / done, stockBytes, peer);
        Report.Add($"all {Options.Copies} copies", "B/tx", sent / done, stockBytes, peer);
        Report.Add("log only, one copy", "B/tx", sent / Options.Copies / done, (double)wal / transactions, $"stock {Options.Postgres}: WAL with full-page images",
            label: "WAL only, one copy");
        Report.Add("WAL only, one copy, steady", "B/tx", sent / Options.Copies / done, steady,
            $"stock {Options.Postgres}: WAL without a checkpoint");
        Report.Add("pages read back", "B/tx", received / done);
        Report.Notes.Add($"The steady row is stock's best case. The others have a checkpoint every {Options.Seconds} s, "
            + $"with which stock writes {wal / transactions:N0} B of WAL and {pages / transactions:N0} B of pages per transaction.");
    }

    /// <summary>The counters once nothing moves any more: log is shipped behind the last commit.</summary>
    private async Task<ClusterStatus.Traffic> SettledAsync(BenchCluster cluster)
    {
        var last = (await cluster.StatusAsync()).Network!;
        while (true)
        {
            await Task.Delay(1000, Cancellation);
            var now = (await cluster.StatusAsync()).Network!;
            if (now.LogBytesSent - last.LogBytesSent < 4096)
            {
                return now;
            }

            last = now;
        }
    }
}
