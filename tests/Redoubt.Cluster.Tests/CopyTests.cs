using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>A cluster made from a snapshot or an archive runs no subscription until its owner says so.</summary>
public sealed class CopyTests : IAsyncDisposable
{
    private const string Enabled = "SELECT count(*) FROM pg_subscription WHERE subenabled";
    private const string WorkerStarted = "logical replication apply worker";
    private const string Rows = "SELECT count(*) FROM t";
    private static readonly HeldSubscription[] All =
    [
        new("other db", "it's") { Detached = true },
        new("postgres", "disabled_anyway") { Detached = true },
        new("postgres", "s") { Detached = true },
    ];

    private readonly CommandClusters _clusters = new();

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Fact]
    public async Task Copies_hold_back_subscriptions_until_they_are_reconnected_and_an_in_place_restore_keeps_them()
    {
        await using var publisher = await StockServer.StartAsync();
        await publisher.ExecuteAsync("CREATE TABLE t (i int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t; CREATE PUBLICATION empty");
        await _clusters.UpSourceAsync("max_prepared_transactions: 1, wal_retrieve_retry_interval: 100ms");
        var connection = $@"CONNECTION $$ {publisher.ConnectionInfo} application_name='it\'s \\' $$ PUBLICATION";
        await _clusters.SqlAsync("source", "CREATE TABLE t (i int PRIMARY KEY); CREATE EXTENSION dblink");
        await _clusters.SqlAsync("source", "CREATE DATABASE \"other db\"");
        await _clusters.SqlAsync("source", $"CREATE SUBSCRIPTION s {connection} p WITH (copy_data = false)");
        await _clusters.SqlAsync("source", $"CREATE SUBSCRIPTION \"it's\" {connection} empty WITH (slot_name = other)", "other db");
        await _clusters.SqlAsync("source", $"CREATE SUBSCRIPTION disabled_anyway {connection} p WITH (connect = false)");
        await _clusters.SqlAsync("source", "CHECKPOINT");
        await _clusters.ArchivedAsync();

        await Task.WhenAll(FromSnapshotAsync(), FromFollowerAsync());
        await WithLockedCatalogAsync();

        // The original has missed nothing, and is still the subscriber after an in-place restore.
        await publisher.ExecuteAsync("INSERT INTO t SELECT generate_series(1, 100)");
        await _clusters.UntilAsync("source", Rows, "100");

        // A subscription commits asynchronously: its rows are visible before their WAL is flushed.
        await _clusters.SqlAsync("source", "CHECKPOINT");
        await _clusters.ArchivedAsync();
        var output = await _clusters.OnAsync("source", "restore", "--in-place", "--detach");
        Assert.DoesNotContain("held back", output, StringComparison.Ordinal);
        await publisher.ExecuteAsync("INSERT INTO t VALUES (101)");
        await _clusters.UntilAsync("source", Rows, "101");

        // A copy replaces the original.
        const string Definitions = "SELECT string_agg(concat(subenabled, subslotname, subconninfo), ',' ORDER BY subname) "
            + "FROM pg_subscription WHERE subname <> 'it''s'";
        string? original = await _clusters.SqlAsync("source", Definitions);
        await StopAsync(_clusters.Dir("source"));
        await ReconnectAsync("locked", "postgres");
        Assert.Equal(original, await _clusters.SqlAsync("locked", Definitions));
        await publisher.ExecuteAsync("INSERT INTO t VALUES (102)");
        await _clusters.UntilAsync("locked", "SELECT count(*) FROM t WHERE i = 102", "1");
    }

    /// <summary>Runs the statements of the manual.</summary>
    private async Task ReconnectAsync(string name, string database)
    {
        string page = await File.ReadAllTextAsync(Path.Combine(RepositoryLayout.Root, "docs", "operating", "restored-copies.md"));
        await _clusters.SqlAsync(name, page.Split("## Replacing the original")[1].Split("```")[1]["sql".Length..], database);
    }

    private async Task AssertIsolatedAsync(string name)
    {
        string source = (await _clusters.SqlAsync("source", "SHOW port"))!;
        string connect = $"SELECT dblink_connect('host=127.0.0.1 port={source} user=postgres')";
        var refusal = await Assert.ThrowsAsync<PostgresException>(() => _clusters.SqlAsync(name, connect));
        Assert.Equal(PostgresErrorCodes.SqlClientUnableToEstablishSqlConnection, refusal.SqlState);
    }

    private async Task FromSnapshotAsync()
    {
        await _clusters.OnAsync("source", "snapshot", "create", "first");
        AssertSaysHeld(await _clusters.OnAsync("source", ["snapshot", "restore", "first", "--groups", "2", .. _clusters.As("trial")]));
        AssertSaysHeld(await _clusters.OnAsync("trial", "status"));
        await _clusters.OnAsync("trial", "replica", "add");
        await _clusters.OnAsync("trial", "failover");
        await AssertHeldAsync("trial", All);
        Assert.DoesNotContain(WorkerStarted, _clusters.Logs("trial"), StringComparison.Ordinal);

        await AssertIsolatedAsync("trial");
        await ReconnectAsync("trial", "other db");
        await AssertHeldAsync("trial", All[1..]);
        await DrillAsync(_clusters.Dir("trial"), "wipe", "compute");
        await AssertHeldAsync("trial", All[1..]);
        await TestCluster.UntilAsync(
            () => Task.FromResult(_clusters.Logs("trial").Contains(WorkerStarted, StringComparison.Ordinal)), "the released worker");

        // A copy of the copy holds back what was released there, and what was not.
        await _clusters.OnAsync("trial", "snapshot", "create", "second");
        await _clusters.OnAsync("trial", ["snapshot", "restore", "second", .. _clusters.As("nested")]);
        await AssertHeldAsync("nested", All);
        await AssertIsolatedAsync("nested");
        await _clusters.OnAsync("nested", "down", "--destroy");
        await _clusters.OnAsync("trial", "down", "--destroy", "--force");
    }

    private async Task FromFollowerAsync()
    {
        await SucceedAsync(["restore", "--from", _clusters.Archive, "--follow", .. _clusters.As("standby")]);
        await AssertIsolatedAsync("standby");
        AssertSaysHeld(await _clusters.OnAsync("standby", "promote"));
        await AssertIsolatedAsync("standby");
        await AssertHeldAsync("standby", All);
        Assert.DoesNotContain(WorkerStarted, _clusters.Logs("standby"), StringComparison.Ordinal);
        await StopAsync(_clusters.Dir("standby"));
    }

    /// <summary>A prepared transaction keeps a subscription from being disabled: the copy starts, without workers.</summary>
    private async Task WithLockedCatalogAsync()
    {
        await _clusters.SqlAsync("source", "BEGIN; ALTER SUBSCRIPTION s SET (disable_on_error = true); PREPARE TRANSACTION 'p'");
        await _clusters.ArchivedAsync();
        var restore = await RunAsync(["restore", "--from", _clusters.Archive, .. _clusters.As("locked")]);
        Assert.Equal(0, restore.ExitCode);
        Assert.Contains("end the prepared transaction", restore.Error, StringComparison.Ordinal);
        Assert.Equal("0", await _clusters.SqlAsync("locked", "SHOW max_logical_replication_workers"));
        await AssertIsolatedAsync("locked");
        await _clusters.SqlAsync("source", "ROLLBACK PREPARED 'p'");
        await _clusters.SqlAsync("locked", "COMMIT PREPARED 'p'");
        await DrillAsync(_clusters.Dir("locked"), "kill", "compute");
        await AssertHeldAsync("locked", All);
        Assert.Equal("4", await _clusters.SqlAsync("locked", "SHOW max_logical_replication_workers"));
        Assert.DoesNotContain(WorkerStarted, _clusters.Logs("locked"), StringComparison.Ordinal);
    }

    private static void AssertSaysHeld(string output)
    {
        Assert.Contains("'s' in database 'postgres'", output, StringComparison.Ordinal);
        Assert.Contains("DROP SUBSCRIPTION is safe", output, StringComparison.Ordinal);
    }

    private async Task AssertHeldAsync(string name, HeldSubscription[] held)
    {
        await TestCluster.UntilAsync(
            async () => (await _clusters.StatusAsync(name)).Processes.SelectMany(p => p.HeldSubscriptions ?? []).SequenceEqual(held),
            $"{name} to hold back {held.Length}");
        Assert.Equal($"{All.Length - held.Length}", await _clusters.SqlAsync(name, Enabled));
    }
}
