using Npgsql;

namespace Redoubt.EndToEnd.Dashboards;

/// <summary>A client of the gateway that writes and reads five times a second, and connects again after any error.</summary>
internal sealed class ShopClient : IAsyncDisposable
{
    public const string Schema = """
        CREATE TABLE stock (item int PRIMARY KEY, pieces int) WITH (autovacuum_enabled = false);
        INSERT INTO stock SELECT generate_series(1, 1000), 0
        """;

    private static readonly string[] Statements =
        ["UPDATE stock SET pieces = pieces + 1 WHERE item = (SELECT random(1, 1000))", "SELECT sum(pieces) FROM stock"];

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public ShopClient(Database database) => _running = RunAsync(database);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync(Database database)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await pace.WaitForNextTickAsync(_stop.Token))
        {
            try
            {
                await using var connection = await database.ConnectAsync(service: "gateway");
                while (await pace.WaitForNextTickAsync(_stop.Token))
                {
                    foreach (string sql in Statements)
                    {
                        await using var command = new NpgsqlCommand(sql, connection);
                        await command.ExecuteNonQueryAsync(_stop.Token);
                    }
                }
            }
            catch (Exception e) when (e is NpgsqlException or TimeoutException or IOException)
            {
                // The test has taken the primary or the quorum away.
            }
        }
    }
}
