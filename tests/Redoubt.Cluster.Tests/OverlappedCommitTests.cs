using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Local.Zones;

namespace Redoubt.Cluster.Tests;

/// <summary>Between distant zones commits overlap their rounds, and keep the promises of <see cref="QuorumFlushTests"/>.</summary>
public sealed class OverlappedCommitTests
{
    private const int Clients = 6;
    private const string Waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'WalSync' AND backend_type = 'client backend'";

    [Theory]
    [InlineData(17, 1)]
    [InlineData(18, 2)]
    [InlineData(19, 1)]
    public async Task Several_flushes_wait_at_once_and_none_ends_or_shows_without_its_quorum(int postgres, int groups)
    {
        using var zones = new ZoneLinks(TimeSpan.FromMilliseconds(10));
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 3, groups, postgres, parameters: new Dictionary<string, string> { ["autovacuum"] = "off" },
            change: spec => TestCluster.WithLongLease(spec) with { Router = zones.NewRouter() });
        await cluster.ExecuteAsync("CREATE TABLE t (i int); INSERT INTO t VALUES (0); SELECT pg_switch_wal()");
        await using var observer = await cluster.ConnectAsync();
        await using var shown = new NpgsqlCommand("SELECT array_agg(i) FROM t", observer);
        await using var waiting = new NpgsqlCommand(Waiting, observer);
        var acknowledged = new ConcurrentBag<int> { 0 };
        int last = 0;
        var writers = Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => Task.Run(WriteAsync)));
        await Wait.UntilAsync("commits", async () => await ShownAsync() is { Length: > 300 } && await waiting.ExecuteScalarAsync() is > 1L);

        await cluster.DrillAsync("stop", "storage-1");
        await cluster.DrillAsync("stop", "storage-2");
        await Wait.UntilAsync("each flush to wait by itself", async () => await waiting.ExecuteScalarAsync() is (long)Clients);
        await using (var cancel = new NpgsqlCommand(Waiting.Replace("*", "pg_cancel_backend(pid)", StringComparison.Ordinal), observer))
        {
            await cancel.ExecuteNonQueryAsync();
        }

        // Long enough for a wait that can be ended to have ended.
        await Task.Delay(500, TestContext.Current.CancellationToken);
        Assert.Equal((long)Clients, await waiting.ExecuteScalarAsync());
        Assert.Equal(acknowledged.Order(), (await ShownAsync()).Order());

        // The next compute has only the two copies that were away.
        await cluster.DrillAsync("stop", "storage-0");
        await cluster.DrillAsync("kill", "compute");
        await Wait.ForAsync("the clients to lose their server", writers);
        await cluster.DrillAsync("start", "storage-1");
        await cluster.DrillAsync("start", "storage-2");
        Assert.Empty(acknowledged.Except(await cluster.QueryAsync<int[]>("SELECT array_agg(i) FROM t")));

        async Task<int[]> ShownAsync() => (int[])(await shown.ExecuteScalarAsync())!;

        async Task WriteAsync()
        {
            await using var session = await cluster.ConnectAsync();
            await Assert.ThrowsAnyAsync<NpgsqlException>(async () =>
            {
                while (true)
                {
                    int i = Interlocked.Increment(ref last);
                    await using var insert = new NpgsqlCommand($"INSERT INTO t VALUES ({i})", session);
                    await insert.ExecuteNonQueryAsync();
                    acknowledged.Add(i);
                }
            });
        }
    }
}
