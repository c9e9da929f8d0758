using Redoubt.Compute.Declared;

namespace Redoubt.Compute.Tests.Declared;

/// <summary><c>postInitSQL</c> runs exactly once, and only in a database that was created for it.</summary>
[Full]
public sealed class PostInitSqlTests
{
    private const string Create = "CREATE TABLE IF NOT EXISTS runs (who text); INSERT INTO runs VALUES (current_user)";
    private const string Runs = "SELECT string_agg(who, ' ') FROM runs";
    private const string HasRun = "SELECT to_regclass('runs') IS NOT NULL";

    [Fact]
    public async Task It_runs_once_through_failures_and_failovers()
    {
        const string App = "-my \"App\" $(é)";
        static string Spec(string last) => $$"""
            bootstrap: {initdb: {postInitSQL: ['{{Create}}'] } }
            database: {name: '{{App}}', owner: '{{App}}', postInitSQL: ['SET ROLE pg_database_owner', '{{Create}}']}
            databases: [{name: shop, extensions: [hstore], postInitSQL: ['{{Create}}', '{{last}}']}]
            """;
        const string Corrected = @"SELECT hstore($$a\$$, ''@b;'')";
        await using var cluster = await DeclaredCluster.StartAsync(Spec("COMMIT"));
        Assert.Matches(@"^The database 'shop' is not as declared: postInitSQL\[1\] failed", cluster.Problem);
        Assert.Equal("False", await cluster.SqlAsync(HasRun, "shop"));

        await cluster.FailOverAsync(Spec(Corrected));
        Assert.Equal("", cluster.Problem);
        await cluster.FailOverAsync(Spec(Corrected));
        Assert.Equal("", cluster.Problem);
        await cluster.ApplyAsync(Spec("SELECT 2"));
        Assert.Contains("'shop' is not as declared: its postInitSQL has changed since it ran", cluster.Problem, StringComparison.Ordinal);

        Assert.Equal("postgres", await cluster.SqlAsync(Runs));
        Assert.Equal("pg_database_owner", await cluster.SqlAsync(Runs, App));
        Assert.Equal("postgres", await cluster.SqlAsync(Runs, "shop"));
    }

    [Fact]
    public async Task It_never_runs_in_a_database_that_existed_or_that_another_volume_has_created()
    {
        await using var cluster = await DeclaredCluster.StartAsync($$"""
            databases: [{name: raced, owner: nobody, postInitSQL: ['{{Create}}']}, {name: given-up, postInitSQL: [nonsense]}]
            """);
        _ = await cluster.SqlAsync("CREATE DATABASE raced");
        await cluster.ApplyAsync($"databases: [{{name: raced, postInitSQL: ['{Create}']}}]");

        // This is what a copy inherits from a source whose statements have not succeeded yet.
        _ = await cluster.SqlAsync("CREATE DATABASE copied");
        _ = await cluster.SqlAsync(PostInitSql.MarkNew("copied", Guid.NewGuid().ToString()));
        string[] databases = ["app", "raced", "given-up", "copied"];
        await cluster.ApplyAsync($"databases: [{string.Join(", ", databases.Select(db => $"{{name: {db}, postInitSQL: ['{Create}']}}"))}]");

        foreach (string database in databases)
        {
            Assert.Contains($"'{database}' is not as declared: its postInitSQL has not run", cluster.Problem, StringComparison.Ordinal);
            Assert.Equal("False", await cluster.SqlAsync(HasRun, database));
        }
    }
}
