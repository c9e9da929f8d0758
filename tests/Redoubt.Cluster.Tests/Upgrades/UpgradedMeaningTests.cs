using static Redoubt.Cluster.Tests.Upgrades.ClusterToUpgrade;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>What a stock pg_upgrade changes without a word.</summary>
[Full]
public sealed class UpgradedMeaningTests
{
    private const string Schema = """
        CREATE EXTENSION citext; CREATE ROLE web; ALTER ROLE web SET session_preload_libraries = absent;
        CREATE TABLE people (mail citext, kind citext CONSTRAINT known CHECK (kind IS DISTINCT FROM 'unknown'));
        CREATE TABLE orders (mail citext); INSERT INTO people VALUES ('Ann', 'Hidden'); INSERT INTO orders VALUES ('ann');
        CREATE VIEW "Käufer" WITH (security_barrier) AS SELECT FROM people JOIN orders USING (mail);
        ALTER TABLE people ENABLE ROW LEVEL SECURITY; CREATE POLICY visible ON people USING (kind IS DISTINCT FROM 'hidden');
        GRANT SELECT ON people, "Käufer" TO web; CREATE UNLOGGED TABLE carts AS SELECT 1 AS id
        """;

    private const string Answers = """
        SET ROLE web; SELECT concat_ws(' ', (SELECT count(*) FROM "Käufer"), (SELECT count(*) FROM people), reloptions)
        FROM pg_class WHERE relname = 'Käufer'
        """;

    [Fact]
    public async Task Operators_are_repaired_or_named_a_missing_library_is_named_and_unlogged_rows_need_consent()
    {
        await using var cluster = await StartAsync();
        await cluster.SqlAsync("postgres", Schema);
        Assert.Contains("role web preloads absent", (await cluster.TryUpgradeAsync("--force")).Failure, StringComparison.Ordinal);

        await cluster.SqlAsync("postgres", "ALTER ROLE web RESET ALL");
        Assert.Contains(
            "another operator: table constraint known on public.people in database 'postgres'.",
            (await cluster.TryUpgradeAsync("--force")).Failure, StringComparison.Ordinal);

        await cluster.SqlAsync("postgres", "ALTER TABLE people DROP CONSTRAINT known");
        Assert.Contains("consent (Unlogged)", (await cluster.TryUpgradeAsync()).Failure, StringComparison.Ordinal);

        await cluster.UpgradeAsync("--force");
        Assert.Equal("1 0 {security_barrier=true}", await cluster.SqlAsync("postgres", Answers));
    }
}
