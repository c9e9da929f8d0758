using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Imports;

/// <summary>An application that commits to whichever of two servers takes its writes, and tries the other one after an error.</summary>
internal sealed class MovingWriter(string source, string target)
{
    public const string Table = "CREATE TABLE commits (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY)";

    private static readonly TimeSpan Think = TimeSpan.FromMilliseconds(10), Deadline = TimeSpan.FromMinutes(2);
    private readonly List<long> _acknowledged = [];

    /// <summary>The longest time between two commits.</summary>
    public TimeSpan LongestPause { get; private set; }

    /// <summary>Commits until a commit that began after the cutover has succeeded.</summary>
    public async Task RunAsync(Task cutover, CancellationToken cancellation)
    {
        await using var connection = new NpgsqlConnection(source);
        bool isAtSource = true;
        for (var sinceCommit = Stopwatch.StartNew(); !cutover.IsFaulted; await Task.Delay(Think, cancellation))
        {
            bool isLast = cutover.IsCompleted;
            try
            {
                await (connection.State == System.Data.ConnectionState.Open ? Task.CompletedTask : connection.OpenAsync(cancellation));
                await using var insert = new NpgsqlCommand("INSERT INTO commits DEFAULT VALUES RETURNING id", connection);
                _acknowledged.Add((long)(await insert.ExecuteScalarAsync(cancellation))!);
            }
            catch (NpgsqlException) when (sinceCommit.Elapsed < Deadline)
            {
                await connection.CloseAsync();
                isAtSource = !isAtSource;
                connection.ConnectionString = isAtSource ? source : target;
                continue;
            }

            LongestPause = sinceCommit.Elapsed > LongestPause ? sinceCommit.Elapsed : LongestPause;
            sinceCommit.Restart();
            if (isLast)
            {
                return;
            }
        }
    }

    /// <summary>Whether the target has every row that either server has acknowledged.</summary>
    public async Task<bool> IsCompleteAsync(CancellationToken cancellation) =>
        (await BenchSql.QueryAsync<long[]>(target, "SELECT array_agg(id) FROM commits", cancellation)).ToHashSet() is var there
        && there.IsSupersetOf(_acknowledged) && _acknowledged.Distinct().Count() == _acknowledged.Count;
}
