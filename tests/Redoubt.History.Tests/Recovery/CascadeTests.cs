namespace Redoubt.History.Tests.Recovery;

/// <summary>What went with a dropped table or column comes back as it was, or is named.</summary>
[Full]
public sealed class CascadeTests(StockServers servers)
{
    [Fact]
    public async Task Views_and_keys_come_back_with_owners_grants_and_comments()
    {
        string role = Mistake.Role();
        await using var mistake = await Mistake.MakeAsync(
            servers,
            $"""
            CREATE ROLE {role}; CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'); GRANT SELECT ON t TO {role};
            CREATE TABLE lines (id int REFERENCES t) PARTITION BY LIST (id); CREATE TABLE l PARTITION OF lines DEFAULT;
            COMMENT ON CONSTRAINT lines_id_fkey ON lines IS 'k'; CREATE VIEW grouped AS SELECT id, v FROM t GROUP BY id;
            ALTER VIEW grouped OWNER TO {role}; COMMENT ON COLUMN grouped.v IS 'v'; ALTER VIEW grouped ALTER v SET DEFAULT 'x';
            CREATE MATERIALIZED VIEW m AS TABLE grouped; CREATE UNIQUE INDEX ON m (id); CREATE MATERIALIZED VIEW a AS TABLE m;
            CREATE MATERIALIZED VIEW empty AS TABLE t WITH NO DATA; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC
            """,
            "DROP TABLE t CASCADE");

        var report = await mistake.RecoverAsync("t");

        await mistake.AssertAsBeforeAsync();
        Assert.Equal((0, 0, "(1,a)"), (report.Dependents.Count, report.Notes.Count, await mistake.ReadAsync("SELECT a FROM a")));
    }

    [Fact]
    public async Task What_would_mean_something_else_now_is_named_and_no_half_of_it_stays()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TABLE other (shown int, secret int); CREATE TABLE gone ();
            CREATE TABLE old (id int REFERENCES t); CREATE VIEW followed AS SELECT v FROM t JOIN old USING (id);
            CREATE VIEW swapped AS SELECT shown FROM t, other; CREATE VIEW grouped AS SELECT v FROM t, gone GROUP BY id;
            CREATE VIEW kept AS TABLE t; CREATE MATERIALIZED VIEW stale AS TABLE t; INSERT INTO t VALUES (1);
            CREATE TABLE holder (n int, r t); INSERT INTO holder SELECT 1, t FROM t
            """,
            """
            DROP TABLE t, gone CASCADE; ALTER TABLE other RENAME shown TO x; ALTER TABLE other RENAME secret TO shown;
            ALTER TABLE old RENAME TO new; INSERT INTO new VALUES (7); CREATE VIEW kept AS SELECT 5; UPDATE holder SET n = 2
            """);

        var report = await mistake.RecoverAsync("t");

        Assert.Equal(
            ["table column public.holder.r", "view public.grouped", "view public.swapped"],
            report.Dependents.Select(item => item.Name).Order(StringComparer.Ordinal));
        Assert.EndsWith(": table public.holder --replace", report.Dependents[^1].Reason, StringComparison.Ordinal);
        Assert.Equal("followed kept", await mistake.ReadAsync("SELECT viewname FROM pg_views WHERE schemaname = 'public' ORDER BY 1"));
        Assert.Equal("5 2", await mistake.ReadAsync("TABLE kept UNION ALL TABLE holder"));
        Assert.Collection(
            report.Notes,
            note => Assert.Contains("\"old_id_fkey\" is NOT VALID", note, StringComparison.Ordinal),
            note => Assert.Contains("public.stale was refreshed", note, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(17, "")]
    [InlineData(17, "PARTITION BY LIST (id); CREATE TABLE a PARTITION OF t DEFAULT")]
    [InlineData(18, "PARTITION BY LIST (id); CREATE TABLE a PARTITION OF t DEFAULT")]
    public async Task Dropped_columns_come_back_with_what_depended_on_them(int major, string partitions)
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            $"""
            CREATE TYPE mood AS ENUM ('ok');
            CREATE TABLE t (id int, v text COLLATE "C" CONSTRAINT filled NOT NULL DEFAULT 'x' CHECK (v <> ''), m mood[], s serial,
              i int GENERATED ALWAYS AS IDENTITY, g int GENERATED ALWAYS AS (length(v)) STORED, UNIQUE (id, v)) {partitions};
            ALTER TABLE t ALTER v SET STORAGE MAIN, ALTER v SET STATISTICS 7; CREATE INDEX ON t (v); CREATE STATISTICS st ON id, v FROM t;
            COMMENT ON COLUMN t.v IS 'v'; COMMENT ON CONSTRAINT t_v_check ON t IS 'c'; GRANT SELECT (v) ON t TO PUBLIC;
            INSERT INTO t (id, v, m) VALUES (1, 'one', ARRAY['ok'::mood]); CREATE VIEW shown AS SELECT v FROM t;
            CREATE TABLE lines (id int, v text COLLATE "C", FOREIGN KEY (id, v) REFERENCES t (id, v)); INSERT INTO lines VALUES (1, 'one')
            """,
            "ALTER TABLE t DROP v CASCADE, DROP s, DROP i; DROP TYPE mood CASCADE", major);

        var report = await mistake.RecoverAsync("t", replace: true);

        Assert.Empty(report.Dependents);
        await mistake.AssertAsBeforeAsync();
        Assert.Contains("table column public.t.v", report.Recreated);
    }
}
