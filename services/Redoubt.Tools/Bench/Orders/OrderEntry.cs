using Redoubt.Tools.Bench.Costs;
using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Orders;

/// <summary>The order-entry workload. The SQL files beside this one have its tables, transactions and conditions.</summary>
internal sealed class OrderEntry(string connectionString, int warehouses, CancellationToken cancellation) : IWorkload
{
    private const int MBOfWarehouse = 100;

    private static readonly NumberOption Warehouses =
        new("--warehouses", $"Number of warehouses, of about {MBOfWarehouse} MB each.", 10, DiskOptions.MostMb / MBOfWarehouse);

    /// <summary>The statements of the workload, each with its share of the transactions in percent.</summary>
    private static readonly (string Statement, int Weight)[] Mix =
    [
        ("CALL place_order(:home, :warehouses)", 45),
        ("SELECT pay(:home, :warehouses)", 43),
        ("SELECT * FROM order_status(:home)", 4),
        ("SELECT deliver(:home)", 4),
        ("SELECT stock_level(:home)", 4),
    ];

    public static Benchmark Declaration => SustainedBench.Declare(
        "orders",
        "Measure order entry against three stock servers. Checks both sides' consistency afterwards. Needs root.",
        Warehouses,
        (run, side) => new OrderEntry(side, run.Value(Warehouses), run.Cancellation));

    public string Description => "Order entry";

    public async Task<double> LoadAsync()
    {
        await RunFileAsync("tables.sql");
        await RunFileAsync("population.sql");
        await ExecuteAsync("CALL add_items()");
        for (int warehouse = 1; warehouse <= warehouses; warehouse++)
        {
            await ExecuteAsync($"CALL add_warehouse({warehouse})");
        }

        await RunFileAsync("keys.sql");
        await RunFileAsync("transactions.sql");
        await RunFileAsync("conditions.sql");
        return await BenchSql.VacuumAndMeasureAsync(connectionString, cancellation);
    }

    public async Task<WorkloadRun> RunAsync(int clients, int seconds)
    {
        // With a fixed warehouse for each client, the number of clients would decide how much of the data is in use.
        string choice = $"\\set warehouses {warehouses}\n\\set home random(1, :warehouses)\n";
        var (whole, latencies) = await new PgBench(connectionString).RunMixAsync(
            [.. Mix.Select(each => ($"{choice}{each.Statement};\n", each.Weight))], clients, seconds, cancellation);
        return new WorkloadRun(whole.Transactions, whole.Tps, latencies.P99Ms);
    }

    public Task<string[]> ViolationsAsync() => BenchSql.QueryAsync<string[]>(
        connectionString,
        """
        SELECT ARRAY(
            SELECT format('condition %s (%s) in %s%s', condition, demand, min(place), ' and ' || nullif(count(*) - 1, 0) || ' more')
            FROM violations GROUP BY condition, demand ORDER BY condition)
        """,
        cancellation);

    private async Task RunFileAsync(string name)
    {
        using var file = new StreamReader(typeof(OrderEntry).Assembly.GetManifestResourceStream($"Orders/{name}")!);
        await ExecuteAsync(await file.ReadToEndAsync(cancellation));
    }

    private Task ExecuteAsync(string sql) => BenchSql.ExecuteAsync(connectionString, sql, cancellation);
}
