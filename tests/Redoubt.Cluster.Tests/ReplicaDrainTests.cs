using Npgsql;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>A replica that is removed gets no new clients, and finishes the work of those that it has.</summary>
public sealed class ReplicaDrainTests
{
    [Fact]
    public async Task A_removed_replica_leaves_the_port_for_reads_and_waits_for_a_statement_and_its_transaction()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        string reads = LocalDatabase.ConnectionString(new Uri((await cluster.StatusAsync()).Endpoints!.Ro!).Port);
        await using var holder = await cluster.ConnectAsync(process: "replica-0");
        await using var reader = await cluster.ConnectAsync(process: "replica-0");
        await using var idle = await cluster.ConnectAsync(process: "replica-0");
        await RunAsync(holder, "select pg_advisory_lock(1)");
        var statement = RunAsync(reader, "begin; select pg_advisory_xact_lock(1)");
        await Wait.UntilAsync("one active session", async () => (await cluster.MetricsAsync("replica-0"))["redoubt_active_sessions"] == 1);

        var removal = cluster.Supervisor.Replicas.RemoveAsync("replica-0");
        await Wait.UntilAsync("the port for reads to have nobody", async () =>
        {
            await using var connection = new NpgsqlConnection(reads);
            return await Record.ExceptionAsync(connection.OpenAsync) is PostgresException e && e.MessageText.Contains("no replica");
        });

        // Far longer than a replica without clients takes to go.
        await RunAsync(holder, "select pg_sleep(3), pg_advisory_unlock(1)");
        await statement;
        Assert.False(removal.IsCompleted);
        await RunAsync(reader, "commit");
        Assert.Equal("removed replica-0", await Wait.ForAsync("the removal", removal));
    }

    private static async Task RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }
}
