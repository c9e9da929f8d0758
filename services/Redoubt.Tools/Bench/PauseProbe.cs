using System.Data;
using System.Diagnostics;
using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.Tools.Bench;

/// <summary>A client that commits single rows during a switchover or a cutover, and measures its longest pause.</summary>
/// <param name="connection">The connection on which the probe begins. It is opened if it is closed.</param>
/// <param name="fallbacks">Connection strings to try in turn after an error. Without any, an error ends the benchmark.</param>
internal sealed class PauseProbe(NpgsqlConnection connection, params string[] fallbacks)
{
    public const string Table = "CREATE TABLE commits (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY)";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly List<long> _acknowledged = [];

    /// <summary>Commits rows until a commit succeeds that began after the operation had ended.</summary>
    /// <returns>The longest time between two commits.</returns>
    public async Task<TimeSpan> RunAsync(Task operation, TimeSpan thinkTime, CancellationToken cancellation)
    {
        var longest = TimeSpan.Zero;
        int errors = 0;
        for (var sinceCommit = Stopwatch.StartNew(); !operation.IsFaulted; await Task.Delay(thinkTime, cancellation))
        {
            bool isLast = operation.IsCompleted;
            try
            {
                if (connection.State != ConnectionState.Open)
                {
                    await connection.OpenAsync(cancellation);
                }

                _acknowledged.Add(await connection.ScalarAsync<long>("INSERT INTO commits DEFAULT VALUES RETURNING id", cancellation));
            }
            catch (NpgsqlException) when (fallbacks.Length > 0 && sinceCommit.Elapsed < Deadline)
            {
                await connection.CloseAsync();
                connection.ConnectionString = fallbacks[errors++ % fallbacks.Length];
                continue;
            }

            longest = sinceCommit.Elapsed > longest ? sinceCommit.Elapsed : longest;
            sinceCommit.Restart();
            if (isLast)
            {
                break;
            }
        }

        return longest;
    }

    /// <summary>Whether a server has every row that was acknowledged, and no id was acknowledged twice.</summary>
    public async Task<bool> IsCompleteAsync(string server, CancellationToken cancellation)
    {
        long[] stored = await BenchSql.QueryAsync<long[]>(server, "SELECT array_agg(id) FROM commits", cancellation);
        return stored.ToHashSet().IsSupersetOf(_acknowledged) && _acknowledged.Distinct().Count() == _acknowledged.Count;
    }
}
