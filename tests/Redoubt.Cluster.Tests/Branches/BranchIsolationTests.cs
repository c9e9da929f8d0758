using Npgsql;
using Redoubt.Control.Status;
using static Redoubt.Cluster.Tests.Branches.BranchCluster;

namespace Redoubt.Cluster.Tests.Branches;

/// <summary>What a branch keeps from its clients, and from its parent.</summary>
[Collection<SharedBranchCluster>]
public sealed class BranchIsolationTests(BranchCluster cluster)
{
    [Fact]
    public async Task A_script_runs_once_before_the_first_client_also_in_the_child_of_a_branch_that_never_ran()
    {
        const string Query = "SELECT email || ' ' || runs FROM people";
        await cluster.ParentAsync("CREATE TABLE people AS SELECT 'ada@example.com' AS email, 0 AS runs");
        string script = await cluster.WriteAsync("mask.sql", "UPDATE people SET email = 'masked', runs = runs + 1; DROP ROLE analyst;");
        _ = await cluster.CreateAsync("masked", "--script", script);
        File.Delete(script);

        string child = await cluster.CreateAsync("masked-child", "--from", "masked");
        Assert.Equal("masked 1", await SqlAsync(child, Query));
        await cluster.DrillAsync("wipe", "branch-masked-child");
        Assert.Equal("masked 1", await SqlAsync(child, Query));
        Assert.Equal("0", await SqlAsync(child, "SELECT count(*) FROM pg_roles WHERE rolname = 'analyst'"));

        // Now the parent has run it, and the child must not run it again.
        await cluster.OnAsync("branch", "reset", "masked", "--start");
        await cluster.OnAsync("branch", "reset", "masked-child");
        Assert.Equal("masked 1", await SqlAsync(child, Query));
        Assert.Equal("ada@example.com 0", await cluster.ParentAsync(Query));
        await cluster.DeleteAsync("masked", "masked-child");
    }

    [Fact]
    public async Task A_reset_whose_script_would_fail_leaves_the_branch_its_data()
    {
        await cluster.ParentAsync("CREATE TABLE cards AS SELECT '4111' AS number");
        string uri = await cluster.CreateAsync("worked", "--script", await cluster.WriteAsync("cards.sql", "UPDATE cards SET number = ''"));
        Assert.Equal("mine", await SqlAsync(uri, "UPDATE cards SET number = 'mine' RETURNING number"));
        await cluster.ParentAsync("ALTER TABLE cards RENAME number TO pan");

        Assert.Contains("column \"number\"", await cluster.RefusedAsync(1, "branch", "reset", "worked"));
        Assert.Equal("mine", await SqlAsync(uri, "SELECT number FROM cards"));
        Assert.DoesNotContain("reset-", await cluster.OnAsync("branch", "list"));
        await cluster.DeleteAsync("worked");
    }

    [Fact]
    public async Task Nobody_gets_into_a_branch_whose_script_fails_or_is_lost()
    {
        string script = await cluster.WriteAsync("bad.sql", "SELECT 1;\nUPDATE no_such_table SET i = 0;");
        var run = await cluster.TryAsync("branch", "create", "failing", "--script", script, "--start");
        Assert.True(run.ExitCode == 1 && run.Error.Contains("no_such_table", StringComparison.Ordinal), run.Error);

        var branch = (await cluster.FindAsync("failing"))!;
        Assert.Equal(ProcessStates.Failed, branch.State);
        Assert.Contains("no_such_table", (await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(branch.Uri, "SELECT 1"))).MessageText);
        await cluster.HealedAsync();

        string lost = await cluster.CreateAsync("lost", "--script", await cluster.WriteAsync("good.sql", "SELECT 1"));
        File.Delete(Path.Combine(cluster.Paths.Branches, (await cluster.FindAsync("lost"))!.Volume + ".json"));
        Assert.Contains("are lost", (await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(lost, "SELECT 1"))).MessageText);
        Assert.Contains("are lost", await cluster.RefusedAsync(1, "branch", "create", "lost-child", "--from", "lost"));
        await cluster.DeleteAsync("failing", "lost");
    }

    [Fact]
    public async Task A_branch_has_passwords_of_its_own_and_starts_no_subscription()
    {
        await using var publisher = await StockServer.StartAsync();
        await publisher.ExecuteAsync("CREATE TABLE feed (i int); CREATE PUBLICATION p FOR ALL TABLES");
        await cluster.ParentAsync($"CREATE DATABASE {GuardedDatabase}");
        await cluster.ParentAsync("CREATE TABLE feed (i int); ALTER ROLE postgres PASSWORD 'parent'; ALTER ROLE app PASSWORD 'parent'");
        await cluster.ParentAsync($"CREATE SUBSCRIPTION s CONNECTION '{publisher.ConnectionInfo}' PUBLICATION p");
        string uri = await cluster.CreateAsync("apart");

        Assert.Equal("1", await SqlAsync(uri, "SELECT 1", c => c.Database = GuardedDatabase));
        await RefusedAsync(c => c.Password = "parent");
        await RefusedAsync(c => (c.Username, c.Password) = ("app", "parent"));
        await RefusedAsync(c => c.Options = null);

        await publisher.ExecuteAsync("INSERT INTO feed VALUES (1)");
        await TestCluster.UntilAsync(async () => await cluster.ParentAsync("SELECT count(*) FROM feed") == "1", "the parent's row");
        Assert.Equal("0", await SqlAsync(uri, "SELECT (SELECT count(*) FROM feed) + count(pid) FROM pg_stat_subscription"));
        Assert.Equal("False", await SqlAsync(uri, "SELECT subenabled FROM pg_subscription"));
        await cluster.ParentAsync("DROP SUBSCRIPTION s");
        await cluster.ParentAsync($"DROP DATABASE {GuardedDatabase} WITH (FORCE)");
        await cluster.DeleteAsync("apart");

        async Task RefusedAsync(Action<NpgsqlConnectionStringBuilder> change)
        {
            var refusal = await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, "SELECT 1", c =>
            {
                c.Database = GuardedDatabase;
                change(c);
            }));
            Assert.Equal(PostgresErrorCodes.InvalidPassword, refusal.SqlState);
        }
    }

    [Fact]
    public async Task A_branch_at_its_size_limit_stops_growing_and_its_parent_goes_on()
    {
        const string Grow = "INSERT INTO filler SELECT string_agg(md5(random()::text), '') "
            + "FROM generate_series(1, 60000) g GROUP BY g % 1000";
        await cluster.ParentAsync("CREATE TABLE filler (t text); ALTER TABLE filler ALTER t SET STORAGE PLAIN");
        string uri = await cluster.CreateAsync("small", "--max-size", "24MiB");

        PostgresException? refusal = null;
        int written = 0;
        for (; refusal is null && written < 100; written++)
        {
            refusal = (PostgresException?)await Record.ExceptionAsync(() => SqlAsync(uri, Grow));
        }

        Assert.Equal(PostgresErrorCodes.DiskFull, refusal?.SqlState);
        await cluster.ParentAsync(Grow);
        await cluster.HealedAsync();
        Assert.Equal($"{(written - 1) * 1000}", await SqlAsync(uri, "SELECT count(*) FROM filler"));

        await cluster.OnAsync("branch", "update", "small", "--max-size", "1GiB");
        await TestCluster.UntilAsync(async () => await Record.ExceptionAsync(() => SqlAsync(uri, Grow)) is null, "the new limit");
        await cluster.DeleteAsync("small");
    }
}
