using Npgsql;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>What PostgreSQL knows of itself is among the agent's metrics, and nothing of the .NET runtime is.</summary>
[Full]
public sealed class PostgresMetricsTests
{
    [Fact]
    public async Task Sessions_locks_sizes_and_ages_are_told_and_follow_what_happens()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("CREATE DATABASE gone");
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT g FROM generate_series(1, 50000) g");
        await using var holder = new NpgsqlConnection(agent.ConnectionString);
        await holder.OpenAsync(TestContext.Current.CancellationToken);
        await using (var hold = new NpgsqlCommand("BEGIN; LOCK TABLE t IN SHARE MODE", holder))
        {
            await hold.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }

        var first = await WhenAsync(agent, m => m["pg_up"] == 1 && m.ContainsKey("pg_locks_count{datname=\"postgres\",mode=\"ShareLock\"}"));
        Assert.Equal(100, first["pg_settings_max_connections"]);
        Assert.Equal(1, first["pg_stat_activity_count{datname=\"postgres\",state=\"idle in transaction\"}"]);
        Assert.Equal(1, first["pg_locks_count{datname=\"postgres\",mode=\"ShareLock\"}"]);
        Assert.InRange(first["pg_database_size_bytes{datname=\"postgres\"}"], 2e6, 1e9);
        Assert.InRange(first["pg_database_xid_age{datname=\"gone\"}"], 1, 1e6);
        Assert.InRange(first["redoubt_cache_disk_free_bytes"], 1, first["redoubt_cache_disk_bytes"]);
        Assert.DoesNotContain(first.Keys, k => !k.StartsWith("redoubt_", StringComparison.Ordinal) && !k.StartsWith("pg_", StringComparison.Ordinal));

        await holder.CloseAsync();
        await agent.ExecuteAsync("DROP DATABASE gone");
        var second = await WhenAsync(agent, m => !m.Keys.Any(k => k.Contains("gone", StringComparison.Ordinal) || k.Contains("ShareLock", StringComparison.Ordinal)));
        Assert.True(second["pg_stat_database_xact_commit{datname=\"postgres\"}"] > 0);
    }

    [Fact]
    public async Task Statements_that_take_the_most_time_and_tables_with_the_most_dead_rows_are_told_without_texts()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync(
            "compute", new Dictionary<string, string> { ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "shared_preload_libraries = 'pg_stat_statements'\nautovacuum = 'off'\n") });
        await agent.ExecuteAsync("CREATE EXTENSION pg_stat_statements");
        await agent.ExecuteAsync("CREATE ROLE mallory LOGIN");
        await agent.ExecuteAsync("CREATE DATABASE shop OWNER mallory");

        // It sleeps to be among the slowest, however long the short ones below wait for a processor.
        await agent.AskAsync("CREATE TABLE orders AS SELECT g FROM generate_series(1, 1000) g, pg_sleep(1)", "mallory", database: "shop");
        await agent.AskAsync("DELETE FROM orders WHERE g <= 300", "mallory", database: "shop");
        await agent.AskAsync("ALTER ROLE mallory PASSWORD 'opensesame'", "mallory", database: "shop");
        for (int i = 0; i < 40; i++)
        {
            await agent.ExecuteAsync($"SELECT {string.Join(", ", Enumerable.Repeat("1", i + 1))}, pg_sleep(0.001)");
        }

        const string dead = "pg_stat_user_tables_n_dead_tup{datname=\"shop\",schemaname=\"public\",relname=\"orders\"}";
        const string calls = "pg_stat_statements_calls_total";
        var metrics = await WhenAsync(agent, m => m.GetValueOrDefault(dead) > 0 && m.Keys.Count(k => k.StartsWith(calls, StringComparison.Ordinal)) == 20);
        Assert.Equal(300, metrics[dead]);
        Assert.Equal(700, metrics[dead.Replace("dead", "live", StringComparison.Ordinal)]);
        Assert.DoesNotContain("sesame", await agent.MetricsAsync(), StringComparison.Ordinal);

        string id = await agent.QueryAsync("SELECT queryid FROM pg_stat_statements WHERE query LIKE 'CREATE TABLE orders%'");
        string labels = $"{{user=\"mallory\",datname=\"shop\",queryid=\"{id}\"}}";
        Assert.Equal(1, metrics[calls + labels]);
        Assert.Equal(1000, metrics["pg_stat_statements_rows_total" + labels]);
        Assert.InRange(metrics["pg_stat_statements_seconds_total" + labels], 1e-6, 60);

        // Who owns the schema could put a function of the same name there, which would run with the agent's rights.
        await agent.ExecuteAsync("ALTER SCHEMA public OWNER TO mallory");
        await WhenAsync(agent, m => !m.Keys.Any(k => k.StartsWith(calls, StringComparison.Ordinal)));
    }

    /// <summary>Figures are two seconds old at most, and older when PostgreSQL was too slow to answer.</summary>
    private static Task<Dictionary<string, double>> WhenAsync(RealAgent agent, Func<Dictionary<string, double>, bool> condition) =>
        Wait.ForAsync("the metrics", () => ReadAsync(agent), condition, describe: agent.MetricsAsync);

    private static async Task<Dictionary<string, double>> ReadAsync(RealAgent agent) =>
        (await agent.MetricsAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(l => l[0] != '#')
            .ToDictionary(l => l[..l.LastIndexOf(' ')], l => double.Parse(l[(l.LastIndexOf(' ') + 1)..], System.Globalization.CultureInfo.InvariantCulture));
}
