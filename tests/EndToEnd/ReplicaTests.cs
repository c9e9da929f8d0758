using Npgsql;

namespace Redoubt.EndToEnd;

/// <summary>Replicas come and go while clients write, answer reads, and take over from the primary.</summary>
[Collection(Collections.Standard)]
public sealed class ReplicaTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    private async Task ScaleAsync(Database database, int count)
    {
        Assert.Contains("scaled", await Target.KubectlAsync(null, "-n", database.Namespace, "scale", "dbc", database.Name, "--replicas", $"{count}"));
        await HasAsync(database, count);
    }

    private static Task HasAsync(Database database, int count, string? primary = null) => database.UntilAsync(
        $"{count} ready replicas{(primary is null ? "" : $" beside {primary}")}",
        async () => (await database.ReadAsync())["status"] is { } s && (string?)s["replicasReady"] == $"{count}/{count}" && (int?)s["replicas"] == count && (primary is null || (string?)s["primary"] == primary));

    private static async Task<object?> ReadAsync(Database database, string service, string sql)
    {
        await using var connection = await database.ConnectPatientlyAsync(service: service);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    [Fact]
    public async Task A_point_in_time_replica_shows_its_snapshot_and_does_not_take_over()
    {
        var database = await installed.StandardAsync();
        await database.SqlAsync("create table past as select 1 as one");
        await database.PluginAsync("snapshot", database.Name, "past");
        await database.SqlAsync("update past set one = 2");
        try
        {
            await database.PatchAsync("""{"pointInTimeReplicas":[{"name":"past","snapshot":"past"},{"name":"never","lsn":"FF/0"}]}""");
            await database.UntilAsync("one point to be shown and the other refused", async () =>
                (await database.ReadAsync())["status"]?["pointInTimeReplicas"]?.AsArray().Select(r => (string?)r!["state"]).ToArray()
                    is ["ready", "failed"]);
            Assert.Contains("there is no FF/0 yet", (await database.ConditionAsync("Degraded")).Message, StringComparison.Ordinal);
            Assert.Equal(1, await ReadAsync(database, "at-past", "select one from past"));

            var primary = (string)(await database.ReadAsync())["status"]!["primary"]!;
            await Target.KillAsync(database.Namespace, primary);
            await database.UntilAsync("another primary", async () =>
                (string?)(await database.ReadAsync())["status"]?["primary"] is { } next && next != primary);
            await database.IsWholeAsync();
            Assert.Equal(2, await database.SqlAsync("select one from past"));
            Assert.Equal(1, await ReadAsync(database, "at-past", "select one from past where pg_is_in_recovery()"));
        }
        finally
        {
            await database.PatchAsync("""{"pointInTimeReplicas":null}""");
            await database.UntilAsync("their pods to go", async () => (await database.PodsAsync("point-in-time")).Count == 0);
            await database.DeleteAsync("databasesnapshots", "past");
        }
    }

    [Fact]
    public async Task Replicas_are_scaled_and_one_takes_over_from_a_deleted_primary_without_loss()
    {
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        await database.SqlAsync("create table seen (one int)"); // before the replicas, so that each has it
        await ScaleAsync(database, 2);

        // What is committed shows on a replica soon, and nobody writes there.
        await database.SqlAsync("insert into seen values (1)");
        await database.UntilAsync(
            "the row on a replica", async () => await ReadAsync(database, "ro", "select one from seen where pg_is_in_recovery()") is 1);
        Assert.Equal("25006", (await Assert.ThrowsAsync<PostgresException>(() => ReadAsync(database, "ro", "insert into seen values (2) returning one"))).SqlState);
        await ScaleAsync(database, 1);

        var replica = (await database.PodsAsync("replica")).Single(p => p.Metadata.DeletionTimestamp is null).Metadata.Name;
        var primary = (string)(await database.ReadAsync())["status"]!["primary"]!;
        var outage = await ledger.OutageAfterAsync(() => Target.KillAsync(database.Namespace, primary));
        Console.WriteLine($"SIGKILL of the primary's pod to the next commit on a replica that took over: {outage.TotalSeconds:0.00} s");
        await HasAsync(database, 1, replica);
        Assert.NotEqual(replica, (await database.PodsAsync("replica")).Single(p => p.Metadata.DeletionTimestamp is null).Metadata.Name);
        Assert.Equal(false, await ReadAsync(database, "rw", "select pg_is_in_recovery()"));
        await ledger.NothingIsLostAsync();
        await ScaleAsync(database, 0);
    }
}
