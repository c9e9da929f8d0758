using Npgsql;

namespace Redoubt.Cluster.Tests.Extensions;

/// <summary>A WAL record that storage cannot redo fails its transaction, and nothing else (docs/reference/extensions.md).</summary>
[Full]
public sealed class CustomWalTests
{
    private const string State = "SELECT (SELECT count(*) FROM t) || ' rows, counter ' || n FROM counter";

    [Theory]
    [InlineData(17, true)]
    [InlineData(18, false)]
    public async Task A_custom_record_fails_its_transaction_and_the_primary_its_replica_and_storage_agree(int major, bool isPreloaded)
    {
        string library = await NoteExtension.CompileAsync(major);
        var parameters = new Dictionary<string, string> { ["shared_preload_libraries"] = isPreloaded ? library : "" };
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, postgres: major, replicas: 1, parameters: parameters);
        await using var session = await cluster.ConnectAsync();
        await SqlAsync($"""
            CREATE FUNCTION note(int) RETURNS int LANGUAGE c AS '{library}';
            CREATE FUNCTION bump(regclass, bool) RETURNS int LANGUAGE c AS '{library}';
            CREATE TABLE t (n int);
            CREATE TABLE counter AS SELECT 0::bigint AS n
            """);
        foreach (string call in (string[])["note(0)", "note(1)", "note(2)", "bump('counter', false)"])
        {
            var refusal = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync($"INSERT INTO t SELECT {call}"));
            Assert.Equal(PostgresErrorCodes.FeatureNotSupported, refusal.SqlState);
            Assert.EndsWith($"manager 137 ({(isPreloaded ? "note" : "not registered")})", refusal.MessageText, StringComparison.Ordinal);
        }

        // As after any abort, the changed page stays. A record during the abort has no transaction left to fail.
        await SqlAsync("BEGIN; SELECT note(2); ROLLBACK");
        await SqlAsync("INSERT INTO t VALUES (1)");
        Assert.Equal("1 rows, counter 1", await SqlAsync(State));
        await TestCluster.UntilAsync(
            async () => await cluster.QueryAsync<bool>("SELECT to_regclass('t') IS NOT NULL", process: "replica-0")
                && await cluster.QueryAsync<string>(State, process: "replica-0") == "1 rows, counter 1",
            "the replica to follow");

        // Page images need no redo.
        await cluster.Supervisor.Replicas.RemoveAsync("replica-0");
        await cluster.DrillAsync("wipe", "compute");
        await cluster.ExecuteAsync("INSERT INTO t SELECT bump('counter', true)");
        Assert.Equal("2 rows, counter 2", await cluster.QueryAsync<string>(State));

        async Task<object?> SqlAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, session);
            return await command.ExecuteScalarAsync();
        }
    }
}
