using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>Restores, followers, replicas and promotions start on the log of a source whose limits are above their own.</summary>
public sealed class SourceLimitsTests : IAsyncDisposable
{
    private const string Low = "checkpoint_timeout: 1h";
    private const string High = Low + ", max_connections: 150, max_worker_processes: 20, max_wal_senders: 20, "
        + "max_prepared_transactions: 5, max_locks_per_transaction: 512, max_replication_slots: 30, wal_level: logical, "
        + "track_commit_timestamp: 'on'";

    private const string Holdings = "SELECT (SELECT count(*) FROM pg_prepared_xacts) || ' ' || (SELECT count(*) FROM t) || ' ' "
        + "|| (SELECT count(*) FROM pg_replication_origin_status)";

    private readonly CommandClusters _clusters = new();

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Fact]
    public Task Limits_that_are_raised_under_a_follower_stop_no_restore_replica_or_promotion() => RaiseLimitsAsync(17, High);

    [Fact, Soak]
    public Task Nor_do_they_in_PostgreSQL_18() => RaiseLimitsAsync(18, High + ", max_active_replication_origins: 30");

    private async Task RaiseLimitsAsync(int version, string high)
    {
        await _clusters.UpSourceAsync(Low, version);
        await SourceAsync("CREATE TABLE t (i int)", "CHECKPOINT");
        await _clusters.ArchivedAsync();
        await SucceedAsync(["restore", "--from", _clusters.Archive, "--follow", .. _clusters.As("standby")]);

        // Raised and lowered again without an online checkpoint: a follower that starts now replays through both.
        await _clusters.UpSourceAsync(high, version);
        await SourceAsync("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'gone'", "COMMIT PREPARED 'gone'");
        await _clusters.UpSourceAsync(Low, version);
        await SourceAsync("INSERT INTO t VALUES (2)");
        await _clusters.UntilAsync("standby", Holdings, "0 2 0");
        await DrillAsync(_clusters.Dir("standby"), "wipe", "compute");
        await _clusters.UntilAsync("standby", Holdings, "0 2 0");

        await _clusters.UpSourceAsync(high, version);
        await SourceAsync(
            "SELECT pg_create_logical_replication_slot('s' || i, 'pgoutput') FROM generate_series(1, 12) i",
            "SELECT pg_replication_origin_create('o' || i) FROM generate_series(1, 25) i",
            "SELECT pg_replication_origin_advance('o' || i, '1/0') FROM generate_series(1, 25) i",
            "BEGIN; INSERT INTO t VALUES (4); SELECT pg_advisory_xact_lock(i) FROM generate_series(1, 40000) i; PREPARE TRANSACTION 'p'",
            "INSERT INTO t VALUES (3)");
        await _clusters.ArchivedAsync();
        await Task.WhenAll(RestoreAsync(), PromoteAsync());
    }

    private async Task RestoreAsync()
    {
        await SucceedAsync(["restore", "--from", _clusters.Archive, .. _clusters.As("restored")]);
        Assert.Equal("1 3 25", await _clusters.SqlAsync("restored", Holdings));
        Assert.Equal("0", await _clusters.SqlAsync("restored", "SELECT count(*) FROM pg_replication_slots"));
        var now = (await _clusters.SqlAsync("restored", "SELECT pg_current_wal_flush_lsn()::text"))!;
        await _clusters.OnAsync("restored", "replica", "add");
        await _clusters.OnAsync("restored", "replica", "add", "--as-of", now);
        foreach (var replica in (await _clusters.StatusAsync("restored")).Endpoints!.Replicas)
        {
            Assert.Equal(3L, await ExecuteAsync(replica, "SELECT count(*) FROM t"));
        }

        await _clusters.OnAsync("restored", "failover");
        await AssertCommitsAsync("restored");
    }

    private async Task PromoteAsync()
    {
        await _clusters.UntilAsync("standby", "SELECT count(*) FROM t", "3");
        await _clusters.OnAsync("standby", "promote");
        await AssertCommitsAsync("standby");

        // What a copy subscribes to by itself is not held back.
        await _clusters.SqlAsync("standby", "CREATE SUBSCRIPTION own CONNECTION 'host=/nonexistent' PUBLICATION p WITH (connect = false)");
        await _clusters.SqlAsync("standby", "ALTER SUBSCRIPTION own ENABLE");
        await StopAsync(_clusters.Dir("standby"));
        await _clusters.OnAsync("standby", "up", "--detach");
        Assert.Equal("True", await _clusters.SqlAsync("standby", "SELECT subenabled FROM pg_subscription"));
    }

    private async Task AssertCommitsAsync(string name)
    {
        await _clusters.SqlAsync(name, "COMMIT PREPARED 'p'");
        Assert.Equal("0 4 25", await _clusters.SqlAsync(name, Holdings));
    }

    private async Task SourceAsync(params string[] statements)
    {
        foreach (var sql in statements)
        {
            await _clusters.SqlAsync("source", sql);
        }
    }
}
