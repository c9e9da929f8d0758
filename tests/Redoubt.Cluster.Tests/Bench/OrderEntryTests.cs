using Npgsql;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Orders;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The workload of <c>bench orders</c> on one stock server: what it loads, what it runs, and what its conditions catch.</summary>
[Full]
public sealed class OrderEntryTests(OrderEntryTests.Database database) : IClassFixture<OrderEntryTests.Database>
{
    [Fact]
    public async Task Concurrent_transactions_of_all_kinds_keep_every_condition()
    {
        Assert.Empty(await database.Workload.ViolationsAsync());
        Assert.InRange(database.NewOrders / database.Transactions, 0.35, 0.55);
        Assert.InRange(await NumberAsync("SELECT count(*) - 60000 FROM history") / database.Transactions, 0.33, 0.53);
        Assert.InRange(await NumberAsync("SELECT sum(c_delivery_cnt) / 10 FROM customer") / database.Transactions, 0.005, 0.1);
        Assert.InRange(await NumberAsync("SELECT avg((h_c_w_id <> h_w_id)::int) FROM history WHERE h_amount <> 10"), 0.05, 0.25);
    }

    [Theory]
    [InlineData("SELECT count(*) FROM item", 100_000, 0)]
    [InlineData("SELECT count(*) FROM stock", 200_000, 0)]
    [InlineData("SELECT count(DISTINCT (o_w_id, o_d_id, o_c_id)) FROM orders WHERE o_id <= 3000", 60_000, 0)]
    [InlineData("SELECT count(DISTINCT c_last) FROM customer WHERE c_w_id = 2 AND c_d_id = 10", 1000, 0)]
    [InlineData("SELECT avg(o_ol_cnt) FROM orders", 10, 0.1)]
    [InlineData("SELECT avg((c_credit = 'BC')::int) FROM customer", 0.1, 0.01)]
    [InlineData("SELECT avg((s_data LIKE '%ORIGINAL%')::int) FROM stock", 0.1, 0.01)]
    public async Task The_population_follows_its_rules(string sql, double expected, double tolerance) =>
        Assert.Equal(expected, await NumberAsync(sql), tolerance);

    [Fact]
    public async Task One_new_order_in_a_hundred_is_rolled_back()
    {
        const string Placed = "SELECT sum(d_next_o_id) FROM district";
        const string Thousand = """
            DO $$ DECLARE total numeric; brands text; BEGIN
                PERFORM setseed(0.5);
                FOR i IN 1..1000 LOOP CALL place_order(1, 2, total, brands); COMMIT; END LOOP;
            END $$
            """;
        double before = await NumberAsync(Placed);
        await BenchSql.ExecuteAsync(database.ConnectionString, Thousand, default);

        Assert.InRange(1000 - (await NumberAsync(Placed) - before), 2, 25);
    }

    [Theory]
    [InlineData(1, "warehouse 2", "UPDATE district SET d_ytd = d_ytd + 0.01 WHERE (d_w_id, d_id) = (2, 3)")]
    [InlineData(1, "warehouse 2", "DELETE FROM warehouse WHERE w_id = 2")]
    [InlineData(2, "district 2/3", "UPDATE district SET d_next_o_id = d_next_o_id - 1 WHERE (d_w_id, d_id) = (2, 3)")]
    [InlineData(2, "district 2/3", "DELETE FROM new_order WHERE (no_w_id, no_d_id) = (2, 3) AND no_o_id >= 3000")]
    [InlineData(3, "district 2/3", "DELETE FROM new_order WHERE (no_w_id, no_d_id, no_o_id) = (2, 3, 2999)")]
    [InlineData(4, "district 2/3", "DELETE FROM order_line WHERE (ol_w_id, ol_d_id, ol_o_id, ol_number) = (2, 3, 7, 1)")]
    [InlineData(5, "order 2/3/7", "INSERT INTO new_order VALUES (2, 3, 7)")]
    [InlineData(5, "order 2/3/2999", "DELETE FROM new_order WHERE (no_w_id, no_d_id, no_o_id) = (2, 3, 2999)")]
    [InlineData(6, "order 2/3/7", "DELETE FROM order_line WHERE (ol_w_id, ol_d_id, ol_o_id) = (2, 3, 7)")]
    [InlineData(6, "order 2/3/7", "DELETE FROM orders WHERE (o_w_id, o_d_id, o_id) = (2, 3, 7)")]
    [InlineData(7, "order 2/3/7", "UPDATE order_line SET ol_delivery_d = NULL WHERE (ol_w_id, ol_d_id, ol_o_id, ol_number) = (2, 3, 7, 1)")]
    [InlineData(8, "warehouse 2", "INSERT INTO history VALUES (1, 1, 1, 2, 3, now(), 1, '')")]
    [InlineData(9, "district 2/3", "INSERT INTO history VALUES (1, 1, 1, 2, 3, now(), 1, '')")]
    [InlineData(10, "customer 2/3/7", "UPDATE customer SET c_balance = c_balance + 1 WHERE (c_w_id, c_d_id, c_id) = (2, 3, 7)")]
    [InlineData(10, "customer 2/3/7", "DELETE FROM customer WHERE (c_w_id, c_d_id, c_id) = (2, 3, 7)")]
    [InlineData(11, "district 2/3", "UPDATE customer SET c_delivery_cnt = c_delivery_cnt + 1 WHERE (c_w_id, c_d_id, c_id) = (2, 3, 7)")]
    [InlineData(12, "customer 2/3/7", "UPDATE customer SET c_ytd_payment = c_ytd_payment + 1 WHERE (c_w_id, c_d_id, c_id) = (2, 3, 7)")]
    [InlineData(13, "stock 2/7", "UPDATE stock SET s_ytd = s_ytd + 1 WHERE (s_w_id, s_i_id) = (2, 7)")]
    [InlineData(13, "stock 2/7", "DELETE FROM stock WHERE (s_w_id, s_i_id) = (2, 7)")]
    public async Task A_condition_names_the_place_of_the_damage(int condition, string place, string damage)
    {
        await using var connection = new NpgsqlConnection(database.ConnectionString);
        await connection.OpenAsync();
        await using var uncommitted = await connection.BeginTransactionAsync();
        await using var command = new NpgsqlCommand(
            $"{damage}; SELECT ARRAY(SELECT place FROM violations WHERE condition = {condition})", connection);

        Assert.Equal([place], Assert.IsType<string[]>(await command.ExecuteScalarAsync()));
    }

    [Fact]
    public async Task The_check_describes_each_violated_condition_once()
    {
        const string Districts = "WHERE d_w_id = 1 AND d_id IN (4, 5)";
        await BenchSql.ExecuteAsync(database.ConnectionString, $"UPDATE district SET d_ytd = d_ytd + 1 {Districts}", default);
        try
        {
            Assert.Equal(
                [
                    "condition 1 (a warehouse has taken what its districts have) in warehouse 1",
                    "condition 9 (a district has taken what its history shows) in district 1/4 and 1 more",
                ],
                await database.Workload.ViolationsAsync());
        }
        finally
        {
            await BenchSql.ExecuteAsync(database.ConnectionString, $"UPDATE district SET d_ytd = d_ytd - 1 {Districts}", default);
        }
    }

    private Task<double> NumberAsync(string sql) =>
        BenchSql.QueryAsync<double>(database.ConnectionString, $"SELECT ({sql})::float8", default);

    /// <summary>Two warehouses, after a short run.</summary>
    public sealed class Database : IAsyncLifetime
    {
        private StockServer? _server;

        internal string ConnectionString => _server!.Postgres.ConnectionString();

        internal OrderEntry Workload => new(ConnectionString, warehouses: 2, default);

        internal double Transactions { get; private set; }

        /// <summary>Those that the run has committed. A test adds more.</summary>
        internal long NewOrders { get; private set; }

        public async ValueTask InitializeAsync()
        {
            Transactions = await SharedSetup.RunAsync(async () =>
            {
                _server = await StockServer.StartAsync();
                await Workload.LoadAsync();

                // Enough to show the mix, and too few to deliver all waiting orders.
                double done = 0;
                while (done < 2000)
                {
                    done += (await Workload.RunAsync(clients: 8, seconds: 1)).Transactions;
                }

                return done;
            });
            NewOrders = await _server!.CountAsync("SELECT count(*) FROM orders WHERE o_id > 3000");
        }

        public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? default;
    }
}
