using System.Collections.Concurrent;
using System.Diagnostics;
using Npgsql;

namespace Redoubt.Cluster.Tests.Histories;

/// <summary>Clients that read lists and append to them at level SERIALIZABLE on the primary, others that read all lists on replicas, and what each of them saw.</summary>
/// <param name="cluster">Its primary and replicas may change while they work.</param>
/// <param name="table">Name of a table that is made for them.</param>
internal sealed class ListClients(TestCluster cluster, string table)
{
    private const int Lists = 6;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private readonly ConcurrentQueue<ListTransaction> _history = new();
    private readonly ConcurrentQueue<ListTransaction> _reads = new();
    private int _value;

    public Task CreateAsync() => cluster.ExecuteAsync($"CREATE TABLE {table} (k int PRIMARY KEY, v int[] NOT NULL); INSERT INTO {table} SELECT i, '{{}}' FROM generate_series(1, {Lists}) i");

    /// <summary>Works until <paramref name="stop"/>, through every kind of breakdown.</summary>
    /// <param name="writers">Sessions on the primary.</param>
    /// <param name="readers">Sessions on replicas, through the port that spreads them.</param>
    /// <param name="stop">When to end.</param>
    public async Task RunAsync(int writers, int readers, CancellationToken stop)
    {
        int port = new Uri((await cluster.StatusAsync()).Endpoints!.Ro!).Port;
        string replicas = new NpgsqlConnectionStringBuilder(cluster.ConnectionString()) { Port = port }.ConnectionString;
        await Task.WhenAll(Enumerable.Range(0, writers).Select(session => Task.Run(() => WriterAsync(session, stop), CancellationToken.None))
            .Concat(Enumerable.Range(0, readers).Select(reader => Task.Run(() => ReaderAsync(replicas, reader, stop), CancellationToken.None))));
    }

    /// <summary>Waits until the history is long enough for <see cref="AssertAsync"/>.</summary>
    public Task EnoughAsync() => Wait.UntilAsync(
        "enough transactions", () => !_reads.IsEmpty && _history.Count(t => t.Outcome == Outcome.Committed) > 100);

    /// <summary>What all saw can have been.</summary>
    public async Task AssertAsync()
    {
        await using var connection = await cluster.ConnectAsync();
        var final = await ReadAllAsync(connection, default);
        Assert.True(_history.Count(t => t.Outcome == Outcome.Committed) > 100, "too few transactions to say anything");
        Assert.Null(HistoryCheck.Primary(_history, final));
        Assert.NotEmpty(_reads);
        Assert.Null(HistoryCheck.Replicas(_history, _reads, final));
    }

    private async Task WriterAsync(int session, CancellationToken stop)
    {
        var random = new Random(session);
        NpgsqlConnection? connection = null;
        while (!stop.IsCancellationRequested)
        {
            var reads = new Dictionary<int, int[]>();
            var appends = new Dictionary<int, int>();
            var outcome = Outcome.Aborted;
            connection ??= await cluster.ConnectAsync();
            long began = Stopwatch.GetTimestamp();
            try
            {
                await ExecuteAsync(connection, "BEGIN ISOLATION LEVEL SERIALIZABLE");
                foreach (int key in Enumerable.Range(1, Lists).OrderBy(_ => random.Next()).Take(random.Next(1, 4)))
                {
                    int what = random.Next(3);
                    if (what > 0)
                    {
                        await using var read = new NpgsqlCommand($"SELECT v FROM {table} WHERE k = {key}", connection);
                        reads[key] = (int[])(await read.ExecuteScalarAsync(CancellationToken.None))!;
                    }

                    if (what < 2)
                    {
                        appends[key] = Interlocked.Increment(ref _value);
                        await ExecuteAsync(connection, $"UPDATE {table} SET v = v || {appends[key]} WHERE k = {key}");
                    }
                }

                outcome = Outcome.Unknown;
                await ExecuteAsync(connection, "COMMIT");
                outcome = Outcome.Committed;
            }
            catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.SerializationFailure or PostgresErrorCodes.DeadlockDetected)
            {
                outcome = Outcome.Aborted;
                await RollBackAsync(connection);
            }
            catch (Exception e) when (e is NpgsqlException or IOException or InvalidOperationException or ObjectDisposedException)
            {
                await connection.DisposeAsync();
                connection = null;
            }

            _history.Enqueue(new ListTransaction(session, began, Stopwatch.GetTimestamp(), outcome, reads, appends));
            await Task.Delay(Pause, CancellationToken.None);
        }

        if (connection is not null)
        {
            await connection.DisposeAsync();
        }
    }

    /// <remarks>A new session with each connection: the next one may be to a replica that is further behind.</remarks>
    private async Task ReaderAsync(string replicas, int reader, CancellationToken stop)
    {
        for (int session = reader << 16; !stop.IsCancellationRequested; session++)
        {
            try
            {
                await using var connection = new NpgsqlConnection(replicas);
                await connection.OpenAsync(stop);
                while (!stop.IsCancellationRequested)
                {
                    long began = Stopwatch.GetTimestamp();
                    var lists = await ReadAllAsync(connection, stop);
                    _reads.Enqueue(new ListTransaction(session, began, Stopwatch.GetTimestamp(), Outcome.Committed, lists, new Dictionary<int, int>()));
                    await Task.Delay(Pause * 5, stop);
                }
            }
            catch (Exception e) when (e is NpgsqlException or IOException or InvalidOperationException or ObjectDisposedException or OperationCanceledException or TimeoutException)
            {
                await Task.Delay(Pause, CancellationToken.None);
            }
        }
    }

    private async Task<Dictionary<int, int[]>> ReadAllAsync(NpgsqlConnection connection, CancellationToken stop)
    {
        var lists = new Dictionary<int, int[]>();
        await using var command = new NpgsqlCommand($"SELECT k, v FROM {table}", connection);
        await using var reader = await command.ExecuteReaderAsync(stop);
        while (await reader.ReadAsync(stop))
        {
            lists.Add(reader.GetInt32(0), reader.GetFieldValue<int[]>(1));
        }

        return lists;
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync(CancellationToken.None);
    }

    private static async Task RollBackAsync(NpgsqlConnection connection)
    {
        try
        {
            await ExecuteAsync(connection, "ROLLBACK");
        }
        catch (Exception e) when (e is NpgsqlException or IOException or InvalidOperationException)
        {
            // The next statement meets the same broken connection.
            _ = e;
        }
    }
}
