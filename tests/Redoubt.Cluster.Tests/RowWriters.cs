using System.Collections.Concurrent;
using Npgsql;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>Clients that insert rows through every breakdown, and note what was acknowledged, and when.</summary>
internal sealed class RowWriters : IAsyncDisposable
{
    private readonly ConcurrentBag<(int Client, int N, DateTime Sent, DateTime Acked)> _rows = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _clients;

    private RowWriters(string uri, int clients) => _clients = [.. Enumerable.Range(0, clients).Select(c => Task.Run(() => InsertAsync(uri, c)))];

    /// <summary>Acknowledged so far.</summary>
    public int Count => _rows.Count;

    /// <summary>Makes their table, and begins.</summary>
    public static async Task<RowWriters> StartAsync(string uri, int clients)
    {
        await ExecuteAsync(uri, "CREATE TABLE rows (client int, n int, filler text, PRIMARY KEY (client, n))");
        return new RowWriters(uri, clients);
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>A cluster has everything that was acknowledged before one moment, and nothing that was sent after another.</summary>
    public async Task AssertAsync(string uri, DateTime before, DateTime after)
    {
        var found = new HashSet<(int, int)>();
        await using (var connection = new NpgsqlConnection(ConnectionString(uri)))
        {
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand("SELECT client, n FROM rows", connection);
            await using var reader = await command.ExecuteReaderAsync();
            while (await reader.ReadAsync())
            {
                found.Add((reader.GetInt32(0), reader.GetInt32(1)));
            }
        }

        Assert.DoesNotContain(_rows, r => r.Acked < before && !found.Contains((r.Client, r.N)));
        Assert.DoesNotContain(_rows, r => r.Sent > after && found.Contains((r.Client, r.N)));
        Assert.NotEmpty(found);
    }

    private async Task InsertAsync(string uri, int client)
    {
        for (int n = 0; !_stop.IsCancellationRequested;)
        {
            try
            {
                await using var connection = new NpgsqlConnection(ConnectionString(uri));
                await connection.OpenAsync(_stop.Token);
                while (!_stop.IsCancellationRequested)
                {
                    // A number whose insert failed may be there or not: it is not used again.
                    await using var command = new NpgsqlCommand($"INSERT INTO rows VALUES ({client}, {++n}, repeat('x', 500))", connection);
                    var sent = DateTime.UtcNow;
                    await command.ExecuteNonQueryAsync(CancellationToken.None);
                    _rows.Add((client, n, sent, DateTime.UtcNow));
                }
            }
            catch (Exception e) when (e is NpgsqlException or OperationCanceledException or TimeoutException)
            {
                await Task.Delay(50, CancellationToken.None);
            }
        }
    }
}
