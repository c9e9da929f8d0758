using Redoubt.Cluster.Tests.Branches;
using Redoubt.Control.Upgrades;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>A cluster that subscribes to another server is upgraded.</summary>
public sealed class UpgradedSubscriberTests
{
    private const string Rows = "SELECT count(*) || ' ' || count(DISTINCT i) FROM t";
    private const string Position = "SELECT remote_lsn::text FROM pg_replication_origin_status "
        + "JOIN pg_subscription s ON external_id = 'pg_' || s.oid WHERE subname = 'paused'";

    [Fact]
    public async Task Subscriptions_keep_their_position_and_get_each_row_once_through_rehearsal_and_upgrade()
    {
        await using var publisher = await StockServer.StartAsync();
        await using var cluster = await ClusterToUpgrade.StartAsync("wal_retrieve_retry_interval: 200ms");
        const string Tables = "CREATE TABLE t (i int); CREATE TABLE other (i int)";
        await publisher.ExecuteAsync($"{Tables}; CREATE PUBLICATION p FOR TABLE t; CREATE PUBLICATION q FOR TABLE other");
        await cluster.SqlAsync(
            "postgres",
            Tables,
            "SELECT pg_replication_origin_create('foreign'), pg_replication_origin_advance('foreign', '7/7')",
            $"CREATE SUBSCRIPTION running CONNECTION '{publisher.ConnectionInfo}' PUBLICATION p WITH (copy_data = false)",
            $"CREATE SUBSCRIPTION paused CONNECTION '{publisher.ConnectionInfo}' PUBLICATION q WITH (copy_data = false)");
        await publisher.ExecuteAsync("INSERT INTO other VALUES (1); INSERT INTO t SELECT generate_series(1, 100)");
        await cluster.UntilAsync("SELECT (SELECT count(*) FROM t) + count(*) FROM other", "101");
        await cluster.SqlAsync("postgres", "ALTER SUBSCRIPTION paused DISABLE");
        string? position = await cluster.SqlAsync("postgres", Position);
        Assert.NotEqual("0/0", position);

        // A rehearsal's branch must not take rows from the publisher's slot.
        var rehearsal = await cluster.UpgradeAsync("--rehearse", "trial");
        Assert.Contains("'foreign'", ClusterToUpgrade.Findings(rehearsal, UpgradeFindingKinds.Slots), StringComparison.Ordinal);
        await publisher.ExecuteAsync("INSERT INTO t SELECT generate_series(101, 200)");
        await cluster.UntilAsync(Rows, "200 200");
        const string OnBranch =
            "SELECT concat_ws(' ', left(version(), 13), count(*), (SELECT bool_or(subenabled) FROM pg_subscription)) FROM t";
        Assert.Equal("PostgreSQL 18 100 f", await BranchCluster.SqlAsync(rehearsal.Branch!.Uri, OnBranch));
        await cluster.CommandAsync("branch", "delete", "trial");

        int last = 200;
        var upgrading = cluster.UpgradeAsync("--force");
        while (!upgrading.IsCompleted)
        {
            await publisher.ExecuteAsync($"INSERT INTO t VALUES ({++last}); SELECT pg_sleep(0.1)");
        }

        await upgrading;
        await publisher.ExecuteAsync($"INSERT INTO t VALUES ({++last})");
        await cluster.UntilAsync($"SELECT count(*) FROM t WHERE i = {last}", "1");
        await cluster.WipeAsync();
        Assert.Equal($"{last} {last}", await cluster.SqlAsync("postgres", Rows));
        Assert.Equal(position, await cluster.SqlAsync("postgres", Position));
        Assert.Equal("2", await cluster.SqlAsync("postgres", "SELECT count(*) FROM pg_replication_origin_status"));
    }
}
