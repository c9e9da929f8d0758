using System.Collections.Concurrent;
using Npgsql;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>
/// pgbench's tables and transaction, driven by clients that reconnect and remember: what the server said is committed, and what was
/// asked to be committed when the connection broke (nobody knows then); and when.
/// </summary>
/// <param name="connect">To the cluster; may fail.</param>
/// <param name="scale">pgbench's.</param>
internal sealed class Bank(Func<Task<NpgsqlConnection>> connect, int scale)
{
    private readonly ConcurrentDictionary<string, (DateTime Sent, DateTime Acked)> _committed = new();
    private readonly ConcurrentDictionary<string, DateTime> _unknown = new();
    private readonly ConcurrentQueue<string> _failures = new();

    private int _number;

    public Bank(TestCluster cluster, int scale)
        : this(() => cluster.ConnectAsync(), scale)
    {
    }

    public Bank(string uri, int scale)
        : this(() => OpenAsync(uri), scale)
    {
    }

    /// <summary>Transactions that a client saw committed.</summary>
    public int Committed => _committed.Count;

    /// <summary>Why transactions have failed.</summary>
    public IReadOnlyCollection<string> Failures => _failures;

    /// <summary>What a client waits before each transaction.</summary>
    public TimeSpan ThinkTime { get; init; }

    /// <summary>Accounts of each branch. Only a soak needs as many as pgbench has.</summary>
    public int Accounts { get; init; } = Tier.IsSoak ? 100_000 : 10_000;

    /// <summary>The longest time between two acknowledged commits, of those after a moment (UTC).</summary>
    public TimeSpan LongestPause(DateTime since)
    {
        DateTime[] acked = [since, .. _committed.Values.Select(commit => commit.Acked).Where(at => at > since).Order()];
        return acked.Zip(acked.Skip(1), (earlier, later) => later - earlier).Max();
    }

    public async Task CreateAsync()
    {
        await using var connection = await connect();
        await using var create = new NpgsqlCommand($"""
            CREATE TABLE pgbench_branches (bid int PRIMARY KEY, bbalance int, filler char(88)) WITH (fillfactor = 100);
            CREATE TABLE pgbench_tellers (tid int PRIMARY KEY, bid int, tbalance int, filler char(84)) WITH (fillfactor = 100);
            CREATE TABLE pgbench_accounts (aid int, bid int, abalance int, filler char(84)) WITH (fillfactor = 100);
            CREATE TABLE pgbench_history (tid int, bid int, aid int, delta int, mtime timestamp, filler char(22));
            INSERT INTO pgbench_branches SELECT i, 0, '' FROM generate_series(1, {scale}) i;
            INSERT INTO pgbench_tellers SELECT i, (i - 1) / 10 + 1, 0, '' FROM generate_series(1, {scale * 10}) i;
            INSERT INTO pgbench_accounts SELECT i, (i - 1) / {Accounts} + 1, 0, '' FROM generate_series(1, {scale * Accounts}) i;
            ALTER TABLE pgbench_accounts ADD PRIMARY KEY (aid);
            """, connection);
        await create.ExecuteNonQueryAsync();
        await using var vacuum = new NpgsqlCommand("VACUUM ANALYZE pgbench_branches, pgbench_tellers, pgbench_accounts", connection);
        await vacuum.ExecuteNonQueryAsync();
    }

    /// <summary>Clients that work until <paramref name="stop"/>, through every kind of breakdown.</summary>
    public Task RunAsync(int clients, CancellationToken stop) => Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(() => ClientAsync(client, stop), CancellationToken.None)));

    /// <summary>Waits for so many further commits.</summary>
    public Task GoOnAsync(int commits)
    {
        int wanted = Committed + commits;
        return Wait.UntilAsync($"{commits} more commits", () => Committed >= wanted, () => Committed);
    }

    /// <summary>Runs clients for so many commits, and for at least a time.</summary>
    public async Task RunForAsync(int clients, int commits, TimeSpan atLeast = default)
    {
        using var stop = new CancellationTokenSource();
        var running = RunAsync(clients, stop.Token);
        try
        {
            await Task.WhenAll(Task.Delay(atLeast), GoOnAsync(commits));
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    /// <summary>Every seen commit is there, nothing is there that nobody asked for, and all sums agree.</summary>
    public async Task AssertNothingLostAsync()
    {
        await using var connection = await connect();
        await AssertAsync(connection, DateTime.MaxValue, DateTime.MaxValue);
    }

    /// <summary>A cluster is this one as it was between two moments: it has every commit that was seen before the first, none that was sent after the second, and its sums agree.</summary>
    public async Task AssertAsync(string uri, DateTime before, DateTime after)
    {
        await using var connection = await OpenAsync(uri);
        await AssertAsync(connection, before, after);
    }

    private async Task AssertAsync(NpgsqlConnection connection, DateTime before, DateTime after)
    {
        var stored = new HashSet<string>();
        await using (var command = new NpgsqlCommand("SELECT filler::text FROM pgbench_history", connection))
        await using (var reader = await command.ExecuteReaderAsync())
        {
            while (await reader.ReadAsync())
            {
                Assert.True(stored.Add(reader.GetString(0).Trim()), $"{reader.GetString(0)} is there twice");
            }
        }

        Assert.NotEmpty(stored);
        var expected = _committed.Where(c => c.Value.Acked < before).Select(c => c.Key).ToList();
        var lost = expected.Where(key => !stored.Contains(key)).ToList();
        Assert.True(lost.Count == 0, $"{lost.Count} of {expected.Count} acknowledged transactions are lost, such as {string.Join(", ", lost.Take(5))}");
        Assert.DoesNotContain(stored, key => (_committed.TryGetValue(key, out var known) ? known.Sent : _unknown.GetValueOrDefault(key, DateTime.MaxValue)) is var sent && (sent > after || sent == DateTime.MaxValue));
        await using var sums = new NpgsqlCommand(
            """
            SELECT (SELECT sum(abalance) FROM pgbench_accounts) || ' ' || (SELECT sum(tbalance) FROM pgbench_tellers) || ' '
                || (SELECT sum(bbalance) FROM pgbench_branches) || ' ' || (SELECT coalesce(sum(delta), 0) FROM pgbench_history)
            """,
            connection);
        string[] values = ((string)(await sums.ExecuteScalarAsync())!).Split(' ');
        Assert.Single(values.Distinct());
    }

    private async Task ClientAsync(int client, CancellationToken stop)
    {
        var random = new Random(client);
        NpgsqlConnection? connection = null;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(ThinkTime, CancellationToken.None);
            string key = $"{client}-{Interlocked.Increment(ref _number)}";
            DateTime? committing = null;
            try
            {
                connection ??= await connect();
                int aid = random.Next(1, (scale * Accounts) + 1), tid = random.Next(1, (scale * 10) + 1), bid = random.Next(1, scale + 1), delta = random.Next(-5000, 5001);
                await using var transaction = await connection.BeginTransactionAsync(CancellationToken.None);
                await using var work = new NpgsqlCommand(
                    $"""
                    UPDATE pgbench_accounts SET abalance = abalance + {delta} WHERE aid = {aid};
                    UPDATE pgbench_tellers SET tbalance = tbalance + {delta} WHERE tid = {tid};
                    UPDATE pgbench_branches SET bbalance = bbalance + {delta} WHERE bid = {bid};
                    INSERT INTO pgbench_history VALUES ({tid}, {bid}, {aid}, {delta}, now(), '{key}')
                    """,
                    connection,
                    transaction);
                await work.ExecuteNonQueryAsync(CancellationToken.None);
                committing = DateTime.UtcNow;
                await transaction.CommitAsync(CancellationToken.None);
                _committed[key] = (committing.Value, DateTime.UtcNow);
            }
            catch (Exception e) when (e is NpgsqlException or TimeoutException or IOException or InvalidOperationException or ObjectDisposedException)
            {
                _failures.Enqueue(e.Message);
                if (committing is { } sent)
                {
                    _unknown[key] = sent;
                }

                if (connection is not null)
                {
                    await connection.DisposeAsync();
                    connection = null;
                }
                else
                {
                    await Task.Delay(50, CancellationToken.None);
                }
            }
        }

        if (connection is not null)
        {
            await connection.DisposeAsync();
        }
    }
}
