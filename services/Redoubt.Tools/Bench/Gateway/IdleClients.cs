using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Idle client connections to a proxy. They log in, and stay connected until this object is disposed of.</summary>
internal sealed class IdleClients : IAsyncDisposable
{
    private const int LoginsAtOnce = 8;
    private const int LeastBufferBytes = 4096;

    private readonly ConcurrentBag<NpgsqlConnection> _open = [];
    private readonly NpgsqlDataSource _source;

    public IdleClients(string connectionString)
    {
        var builder = new NpgsqlDataSourceBuilder(connectionString).ConfigureTypeLoading(loading => loading.EnableTypeLoading(false));
        builder.ConnectionStringBuilder.ReadBufferSize = builder.ConnectionStringBuilder.WriteBufferSize = LeastBufferBytes;
        _source = builder.Build();
    }

    /// <summary>Opens the connections, and returns by how many KiB each has grown the resident memory of the proxy <c>pid</c>.</summary>
    /// <param name="sql">What each runs once; null: nothing.</param>
    /// <exception cref="CliException">Not all could be opened.</exception>
    public async Task<double> OpenAsync(int pid, int count, string? sql, CancellationToken cancellation)
    {
        double before = ProcFile.MemoryMiB(pid, "VmRSS");
        try
        {
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = LoginsAtOnce, CancellationToken = cancellation };
            await Parallel.ForAsync(0, count, parallel, async (_, token) =>
            {
                var connection = await _source.OpenConnectionAsync(token);
                _open.Add(connection);
                if (sql is not null)
                {
                    await using var command = new NpgsqlCommand(sql, connection);
                    await command.ExecuteNonQueryAsync(token);
                }
            });
            return (ProcFile.MemoryMiB(pid, "VmRSS") - before) * 1024 / count;
        }
        catch (NpgsqlException e)
        {
            throw new CliException(
                $"Only {_open.Count} of {count} connections could be opened ({e.Message})", "raise ulimit -Hn, or lower --connections.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _open)
        {
            await connection.DisposeAsync();
        }

        await _source.DisposeAsync();
    }
}
