using Npgsql;
using Redoubt.Migration.Checks;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>
/// PostgreSQL is the judge: what the check lets pass, or has had fixed, is updated and deleted through real subscriptions.
/// </summary>
public sealed class ReplicaIdentityTests
{
    private const string Twice = "g int NOT NULL GENERATED ALWAYS AS (id * 2) STORED", Full = "ALTER TABLE @ REPLICA IDENTITY FULL";

    private const string Types = "CREATE TYPE holder AS (j json); CREATE DOMAIN spot AS point; CREATE EXTENSION hstore;";

    /// <summary>Each table has the columns id and v, then these.</summary>
    private static readonly (string Name, string Columns, string Then)[] Tables =
    [
        ("fine_key", ", PRIMARY KEY (id), j json, " + Twice, ""),
        ("fine_index", "", "CREATE UNIQUE INDEX @_i ON @ (id); ALTER TABLE @ REPLICA IDENTITY USING INDEX @_i"),
        ("fine_full", ", a varchar DEFAULT 'a', b int[] DEFAULT '{1}', c hstore DEFAULT 'a=>b', d cidr DEFAULT '10/8', e jsonb", Full),
        ("fine_full_json_key", ", PRIMARY KEY (id), j json DEFAULT '1'", Full),
        ("bad_keyless", "", ""),
        ("bad_keyless_json", ", j json DEFAULT '1'", ""),
        ("bad_keyless_generated", ", " + Twice, ""),
        ("bad_unique", ", j json DEFAULT '1', UNIQUE (id)", ""),
        ("bad_nullable_unique", ", n int UNIQUE", "CREATE UNIQUE INDEX ON @ (id) WHERE id > 0"),
        ("bad_deferrable", ", PRIMARY KEY (id) DEFERRABLE", ""),
        ("bad_nothing", ", PRIMARY KEY (id)", "ALTER TABLE @ REPLICA IDENTITY NOTHING"),
        ("bad_dropped", "", "CREATE UNIQUE INDEX @_i ON @ (id); ALTER TABLE @ REPLICA IDENTITY USING INDEX @_i; DROP INDEX @_i"),
        ("bad_generated_key", $", {Twice}, PRIMARY KEY (g)", ""),
        ("bad_full_json", ", j json DEFAULT '1'", Full),
        ("bad_full_xml_array", ", x xml[]", Full),
        ("bad_full_composite", ", h holder", Full),
        ("bad_full_domain", ", s spot", Full),
        ("full_generated", ", " + Twice, Full),
    ];

    [Theory]
    [InlineData(15, 17, null)]
    [InlineData(14, 18, Severity.ReverseBlocker)]
    [InlineData(18, 18, Severity.Blocker)]
    public async Task Tables_that_replication_would_break_are_named_and_each_fix_works_in_both_directions(
        int source, int target, Severity? fullGenerated)
    {
        await using var pair = await StockPair.StartAsync(source, target);
        await pair.OnBothAsync(Types + string.Concat(Tables.Select(table =>
            $"CREATE TABLE @ (id int NOT NULL, v int{table.Columns}); {table.Then};".Replace("@", table.Name, StringComparison.Ordinal))));
        await pair.OnBothAsync("""
            CREATE TABLE parted (id int NOT NULL, v int) PARTITION BY LIST (id); ALTER TABLE parted REPLICA IDENTITY FULL;
            CREATE TABLE bad_partition PARTITION OF parted DEFAULT; CREATE UNLOGGED TABLE unlogged (id int);
            """);
        string[] names = [.. Tables.Select(table => table.Name), "bad_partition"];
        var found = await IdentitiesAsync(pair);
        Assert.Equal(
            names.Select(name => (name, name == "full_generated" ? fullGenerated : name[0] == 'b' ? Severity.Blocker : null)),
            names.Select(name => (name, found.GetValueOrDefault(name)?.Severity)));
        Assert.Subset(names.ToHashSet(), found.Keys.ToHashSet());

        foreach (var (name, obstacle) in found)
        {
            int sql = obstacle.Fix.IndexOf(": ALTER", StringComparison.Ordinal);
            await pair.OnBothAsync(sql >= 0 ? obstacle.Fix[(sql + 2)..]
                : $"CREATE UNIQUE INDEX {name}_new ON {name} (id); ALTER TABLE {name} REPLICA IDENTITY USING INDEX {name}_new");
        }

        Assert.Empty(await IdentitiesAsync(pair));
        foreach (var (from, to, id) in new[] { (pair.Source, pair.Target, 10), (pair.Target, pair.Source, 20) })
        {
            await StockPair.SubscribeAsync(from, to, copy: false);
            await from.ExecuteAsync(string.Concat(names.Select(name => $"""
                INSERT INTO {name} (id) VALUES ({id}), ({id + 1}); UPDATE {name} SET v = {id}; DELETE FROM {name} WHERE id = {id};
                """)));
            await StockPair.CatchUpAsync(from, to);
            await to.ExecuteAsync("DROP SUBSCRIPTION redoubt_test");
            Assert.Empty((await pair.VerifyAsync(() => Task.CompletedTask)).Differences);
        }
    }

    [Fact]
    public async Task What_is_refused_for_failing_updates_does_fail_once_it_is_published()
    {
        await using var pair = await StockPair.StartAsync(18, 18);
        await pair.Source.ExecuteAsync($"""
            CREATE TABLE deferrable_key (id int PRIMARY KEY DEFERRABLE);
            CREATE TABLE stored_column (id int PRIMARY KEY, {Twice}); ALTER TABLE stored_column REPLICA IDENTITY FULL;
            CREATE TABLE virtual_column (id int, g int GENERATED ALWAYS AS (id * 2)); ALTER TABLE virtual_column REPLICA IDENTITY FULL;
            CREATE PUBLICATION everything FOR ALL TABLES;
            """);
        var found = await IdentitiesAsync(pair);
        Assert.Equal(3, found.Count);
        foreach (var (name, obstacle) in found)
        {
            Assert.Contains("would make UPDATE and DELETE fail on the source", obstacle.Problem, StringComparison.Ordinal);
            await Assert.ThrowsAsync<PostgresException>(() => pair.Source.ExecuteAsync($"UPDATE {name} SET id = 1"));
        }
    }

    [Fact]
    public async Task The_truncate_that_is_warned_of_does_stall_a_subscriber()
    {
        await using var pair = await StockPair.StartAsync(17, 17);
        await pair.OnBothAsync("""
            CREATE TABLE referred (id int PRIMARY KEY);
            CREATE TABLE parted (id int PRIMARY KEY REFERENCES referred) PARTITION BY LIST (id);
            CREATE TABLE part PARTITION OF parted DEFAULT;
            """);
        var warning = Assert.Single((await Preflight.RunAsync(pair.Request(), default)).Obstacles, one => one.Code == "truncate");
        Assert.StartsWith("Database \"postgres\": TRUNCATE of table public.referred", warning.Sentence, StringComparison.Ordinal);

        await StockPair.SubscribeAsync(pair.Source, pair.Target, copy: false);
        await pair.Source.ExecuteAsync("TRUNCATE referred CASCADE");
        await Wait.UntilAsync(
            "the worker's error", () => pair.Target.QueryAsync<bool>("SELECT apply_error_count > 0 FROM pg_stat_subscription_stats"));
    }

    private static async Task<Dictionary<string, Obstacle>> IdentitiesAsync(StockPair pair) =>
        (await Preflight.RunAsync(pair.Request(), default)).Obstacles.Where(obstacle => obstacle.Code == "replica-identity")
        .ToDictionary(obstacle => obstacle.Problem.Split(' ', '.')[2]);
}
