using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.Tools.Bench;

/// <summary>Single statements, each in a session of its own.</summary>
internal static class BenchSql
{
    /// <summary>Opens a session whose statements have no timeout.</summary>
    public static async Task<NpgsqlConnection> ConnectAsync(string connectionString, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection($"{connectionString};Command Timeout=0");
        await connection.OpenAsync(cancellation);
        return connection;
    }

    /// <summary>Runs it.</summary>
    public static async Task ExecuteAsync(string connectionString, string sql, CancellationToken cancellation)
    {
        await using var connection = await ConnectAsync(connectionString, cancellation);
        await connection.ExecuteAsync(sql, cancellation);
    }

    /// <summary>Its one value.</summary>
    public static async Task<T> QueryAsync<T>(string connectionString, string sql, CancellationToken cancellation)
    {
        await using var connection = await ConnectAsync(connectionString, cancellation);
        return (await connection.ScalarAsync<T>(sql, cancellation))!;
    }

    /// <summary>Ends a load with <c>VACUUM ANALYZE</c>.</summary>
    /// <returns>The 10^6 bytes that the tables have, with their indexes.</returns>
    public static async Task<double> VacuumAndMeasureAsync(string connectionString, CancellationToken cancellation)
    {
        await ExecuteAsync(connectionString, "VACUUM ANALYZE", cancellation);
        return await QueryAsync<double>(
            connectionString, "SELECT sum(pg_total_relation_size(relid))::float8 / 1e6 FROM pg_stat_user_tables", cancellation);
    }

    /// <summary>Where the log ends, in bytes.</summary>
    public static Task<long> LogEndAsync(string connectionString, CancellationToken cancellation) =>
        QueryAsync<long>(connectionString, "SELECT pg_wal_lsn_diff(pg_current_wal_insert_lsn(), '0/0')::bigint", cancellation);

    /// <summary>Tries a statement until it succeeds: the server may be starting, or stood still and let its sessions go.</summary>
    /// <exception cref="CliException">It did not within the deadline.</exception>
    public static async Task UntilDoneAsync(string connectionString, string sql, TimeSpan deadline, CancellationToken cancellation)
    {
        var end = DateTime.UtcNow + deadline;
        while (true)
        {
            try
            {
                await ExecuteAsync(connectionString, sql, cancellation);
                return;
            }
            catch (NpgsqlException) when (DateTime.UtcNow < end)
            {
                await Task.Delay(5, cancellation);
            }
            catch (NpgsqlException e)
            {
                throw new CliException($"The server took no commit within {deadline.TotalSeconds:0} s: {e.Message}");
            }
        }
    }
}
