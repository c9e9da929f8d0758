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
    public async Task No_statistic_and_no_materialized_view_keeps_what_a_script_has_masked()
    {
        await cluster.ParentAsync(
            """
            CREATE SCHEMA m;
            CREATE TABLE m.users (id int, email text, muted text) PARTITION BY RANGE (id);
            CREATE TABLE m.part PARTITION OF m.users DEFAULT;
            INSERT INTO m.users SELECT i, 'real' || i % 50, 'real' || i FROM generate_series(1, 500) i;
            CREATE INDEX ON m.part (lower(email));
            CREATE STATISTICS m.pairs ON id, email FROM m.part;
            CREATE TABLE m.emptied AS SELECT email FROM m.users;
            CREATE UNLOGGED TABLE m.unlogged AS SELECT email FROM m.users;
            CREATE FUNCTION m.addresses() RETURNS SETOF text LANGUAGE plpgsql AS 'BEGIN RETURN; END';
            CREATE MATERIALIZED VIEW m.called AS SELECT * FROM m.addresses() email;
            CREATE VIEW m.plain AS SELECT email FROM m.users;
            CREATE MATERIALIZED VIEW m.direct AS SELECT * FROM m.plain;
            CREATE MATERIALIZED VIEW m.nested AS SELECT * FROM m.direct;
            CREATE OR REPLACE FUNCTION m.addresses() RETURNS SETOF text LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE m.nested; END';
            REFRESH MATERIALIZED VIEW m.called;
            CREATE MATERIALIZED VIEW m.xml AS SELECT query_to_xml('TABLE m.users', true, true, '')::text AS email;
            CREATE TABLE m.past AS SELECT email FROM m.users; ANALYZE m.past; DELETE FROM m.past;
            CREATE TABLE m.indexed (email text, copy text);
            INSERT INTO m.indexed SELECT 'real' || i, 'real' || i FROM generate_series(1, 500) i;
            CREATE INDEX ON m.indexed (email);
            CREATE INDEX ON m.indexed USING brin (copy) WITH (pages_per_range = 1);
            CREATE FUNCTION m.entries(condition text) RETURNS numeric LANGUAGE plpgsql SET enable_seqscan = off SET enable_indexscan = off
                AS $$ DECLARE plan jsonb; BEGIN
                    EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) SELECT * FROM m.indexed WHERE ' || condition INTO plan;
                    RETURN plan #>> '{0,Plan,Plans,0,Actual Rows}';
                END $$;
            CREATE TABLE m.kept (email text);
            CREATE TABLE m.dropped () INHERITS (m.kept);
            INSERT INTO m.dropped SELECT email FROM m.users;
            CREATE MATERIALIZED VIEW m.inherited AS TABLE m.kept;
            ANALYZE m.kept, m.users, m.emptied, m.unlogged, m.called, m.direct, m.nested;
            ALTER TABLE m.users ALTER muted SET STATISTICS 0
            """);
        const string Originals = """
            SELECT (SELECT count(*) FROM pg_stats s WHERE schemaname = 'm' AND s::text LIKE '%real%') || ' '
                || (SELECT count(*) FROM pg_stats_ext s WHERE schemaname = 'm' AND s::text LIKE '%real%') || ' '
                || (SELECT count(*) FILTER (WHERE email LIKE 'real%') || '/' || count(*)
                    FROM (TABLE m.called UNION ALL TABLE m.direct UNION ALL TABLE m.nested) v)
            """;
        Assert.Equal("12 1 1500/1500", await cluster.ParentAsync(Originals));

        const string Mask = "UPDATE m.part SET email = 'masked', muted = ''; TRUNCATE m.emptied; DROP TABLE m.dropped; "
            + "UPDATE m.indexed SET email = 'masked', copy = 'masked'; SET ROLE pg_monitor; SET search_path = ''";
        string uri = await cluster.CreateAsync("derived", "--script", await cluster.WriteAsync("derived.sql", Mask));

        Assert.Equal("0 0 0/1500", await SqlAsync(uri, Originals));
        Assert.Equal("False", await SqlAsync(uri, "SELECT email LIKE '%real%' FROM m.xml"));
        const string Common = "SELECT most_common_vals::text FROM pg_stats WHERE tablename = 'part' AND attname = 'email'";
        Assert.Equal("{masked}", await SqlAsync(uri, Common));
        Assert.Equal("0", await SqlAsync(uri, "SELECT count(*) FROM m.inherited"));
        const string Found =
            "SELECT concat(m.entries('email = ''real250''') > 0, m.entries('copy = ''real250''') > m.entries('copy = ''z'''))";
        Assert.Equal(("tt", "ff"), (await cluster.ParentAsync(Found), await SqlAsync(uri, Found)));
        await cluster.DeleteAsync("derived");
        await cluster.ParentAsync("DROP SCHEMA m CASCADE");
    }

    [Fact]
    public async Task The_printed_role_of_a_masked_branch_has_no_way_to_old_row_versions()
    {
        await cluster.ParentAsync("CREATE ROLE ops IN ROLE pg_read_server_files; CREATE ROLE harmless; GRANT ops, harmless TO app");
        await cluster.ParentAsync("ALTER ROLE app SUPERUSER REPLICATION");
        _ = await cluster.CreateAsync("ordinary", "--script", await cluster.WriteAsync("ordinary.sql", "SELECT 1"));
        _ = await cluster.CreateAsync("ordinary-child", "--from", "ordinary");
        await cluster.ParentAsync("ALTER ROLE app NOSUPERUSER NOREPLICATION; DROP ROLE ops, harmless");

        const string Rights = "SELECT concat_ws(' ', rolname, rolsuper, rolreplication, pg_has_role('pg_read_server_files', 'MEMBER'), "
            + "pg_has_role('harmless', 'MEMBER')) FROM pg_roles WHERE rolname = current_user";
        foreach (string name in (string[])["ordinary-child", "ordinary"])
        {
            Assert.Equal("app f f f t", await SqlAsync((await cluster.OnAsync("uri", "--branch", name)).Trim(), Rights));
        }

        await cluster.DeleteAsync("ordinary", "ordinary-child");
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
        Assert.Contains("no_such_table", branch.Message);
        string refusal = (await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(branch.Uri, "SELECT 1"))).MessageText;
        Assert.Contains("has failed", refusal);
        Assert.DoesNotContain("no_such_table", refusal);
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
        int gateway = new Uri((await cluster.StatusAsync()).Endpoints!.Gateway!).Port;
        await RefusedAsync(c => c.Port = gateway);
        Assert.Equal("False", await SqlAsync(
            uri, "SELECT subenabled FROM pg_subscription", c => (c.Port, c.Options) = (gateway, "-c redoubt.branch=apart")));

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
