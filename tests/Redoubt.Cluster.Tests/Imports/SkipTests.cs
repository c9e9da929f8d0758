using Redoubt.Control.Imports;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>What is left out gives nobody a right, and breaks nothing that moves.</summary>
public sealed class SkipTests
{
    [Fact]
    public async Task A_skipped_role_leaves_no_object_to_the_superuser_and_no_privilege_to_everybody()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("""
            CREATE ROLE gone; CREATE ROLE app; CREATE VIEW v AS SELECT; ALTER VIEW v OWNER TO gone;
            CREATE FUNCTION secret() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION secret FROM PUBLIC; GRANT ALL ON FUNCTION secret TO gone
            """);
        import.Skip("role gone", "privileges on routine public.secret()");
        var owner = Assert.Single(await import.ObstaclesAsync());
        Assert.EndsWith("public.v cannot be carried over: role \"gone\" does not exist.", owner.Problem, StringComparison.Ordinal);
        Assert.Null(owner.Skip);

        await import.Other.ExecuteAsync("ALTER VIEW v OWNER TO app");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.False(await import.Cluster.QueryAsync<bool>("SELECT has_function_privilege('app', 'secret()', 'EXECUTE')"));
    }

    [Fact]
    public async Task A_table_that_follows_stays_and_a_skipped_tables_foreign_key_bars_the_way_back()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE TABLE users (id serial PRIMARY KEY); CREATE TABLE audit (who int REFERENCES users)");
        import.Skip("table public.audit");
        await import.FollowAsync();
        await import.Other.ExecuteAsync("INSERT INTO users DEFAULT VALUES");
        import.Skip("table public.users");
        Assert.Contains("'table public.users' are already replicated", await import.RefusalAsync(), StringComparison.Ordinal);

        import.Change(order => order with { Reverse = true });
        Assert.EndsWith("DROP CONSTRAINT audit_who_fkey;", await import.RefusalAsync(ImportGoal.Cutover), StringComparison.Ordinal);
        await import.Other.ExecuteAsync("ALTER TABLE audit DROP CONSTRAINT audit_who_fkey");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        Assert.Equal(2, await import.Cluster.QueryAsync<int>("INSERT INTO users DEFAULT VALUES RETURNING id"));
    }

    [Fact]
    public async Task A_failed_copy_begins_again_without_a_skipped_table()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("""
            CREATE TABLE kept (id int PRIMARY KEY); CREATE TABLE broken (id int PRIMARY KEY REFERENCES kept);
            SET session_replication_role = replica; INSERT INTO broken VALUES (1); INSERT INTO kept VALUES (2)
            """);
        await import.ReachAsync(ImportGoal.Follow, ImportPhases.Failed);
        import.Skip("table public.broken");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.True(await import.Cluster.QueryAsync<bool>("SELECT to_regclass('broken') IS NULL FROM kept"));
    }
}
