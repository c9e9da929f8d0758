namespace Redoubt.History.Tests.Undo;

/// <summary>A conflict is listed and blocks the undo. Skipping it leaves the other rows undone and all constraints true.</summary>
[Full]
public sealed class ConflictTests(StockServers servers)
{
    private const string Family = """
        CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE);
        INSERT INTO p VALUES (1), (2); INSERT INTO c VALUES (1, 1), (2, 2)
        """;

    private static readonly Dictionary<string, (string Schema, string Mistake, string Since, string Listed, string Rows)> Cases = new()
    {
        ["rows changed, deleted and inserted since"] = (
            "CREATE TABLE t (id int PRIMARY KEY, v numeric); INSERT INTO t SELECT generate_series(1, 5), 0",
            "UPDATE t SET v = 1.0; DELETE FROM t WHERE id > 3; INSERT INTO t VALUES (6, 0)",
            "UPDATE t SET v = 1.00 WHERE id IN (1, 6); DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (4, 9)",
            "public.t (id)=(1), to update: the row has been changed", "t(1,1.00) t(3,0) t(4,9) t(5,0) t(6,1.00)"),
        ["deferrable constraints"] = ("""
            CREATE TABLE t (id int, u varchar UNIQUE DEFERRABLE INITIALLY DEFERRED, r int4range, EXCLUDE USING gist (r WITH &&) DEFERRABLE);
            INSERT INTO t VALUES (1, 'a', NULL), (2, NULL, '[1,5)'), (3, NULL, 'empty'), (4, 'd', '[8,9)');
            CREATE TABLE n (v int, UNIQUE NULLS NOT DISTINCT (v) DEFERRABLE); INSERT INTO n VALUES (NULL), (1);
            CREATE TABLE e (v text, live bool, EXCLUDE (lower(v) WITH =) WHERE (live) DEFERRABLE);
            INSERT INTO e VALUES ('a', true), ('a', false), ('b', true)
            """, "DELETE FROM t; DELETE FROM n; DELETE FROM e",
            "INSERT INTO t VALUES (5, 'a', '[4,6)'); INSERT INTO n VALUES (NULL); INSERT INTO e VALUES ('A', true), ('B', false)",
            "collides with it in t_u_key",
            "e(A,t) e(B,f) e(a,f) e(b,t) n() n(1) t(3,,empty) t(4,d,\"[8,9)\") t(5,a,\"[4,6)\")"),
        ["constraints and domains added since"] = ("""
            CREATE DOMAIN d AS int; CREATE TABLE t (a int, b d, c int, e text, r int4range);
            INSERT INTO t VALUES (-1, 1, 1, 'a'), (1, -1, 1, 'b'), (1, 1, NULL, 'c'), (1, 1, 1, 'x'), (1, 1, 1, 'ok');
            INSERT INTO t VALUES (1, 1, 1, 'r', '[1,2)')
            """, "DELETE FROM t", """
            ALTER TABLE t ADD CHECK (a > 0) NOT VALID, ALTER c SET NOT NULL, ADD EXCLUDE USING gist (r WITH &&);
            ALTER DOMAIN d ADD CHECK (VALUE > 0); CREATE UNIQUE INDEX ON t (lower(e)); INSERT INTO t VALUES (2, 2, 2, 'X', '(,)')
            """, "violates check constraint \"d_check\"", "t(1,1,1,ok,) t(2,2,2,X,\"(,)\")"),
        ["a parent deleted since"] = (Family, "DELETE FROM c", "DELETE FROM p WHERE id = 1", "c_p_fkey", "c(2,2) p(2)"),
        ["a child inserted since"] = (
            Family, "INSERT INTO p VALUES (3), (4); INSERT INTO c VALUES (3, 3), (4, 4)", "UPDATE c SET id = 9 WHERE id = 3",
            "a row of public.c refers to it", "c(1,1) c(2,2) c(9,3) p(1) p(2) p(3)"),
        ["partitioned foreign keys added since"] = ("""
            CREATE TABLE p (a int, b text, PRIMARY KEY (a, b)) PARTITION BY LIST (a); CREATE TABLE p1 (b text NOT NULL, a int NOT NULL);
            ALTER TABLE p ATTACH PARTITION p1 DEFAULT; CREATE TABLE c (y text COLLATE "C", x bigint) PARTITION BY LIST (x);
            CREATE TABLE c1 PARTITION OF c DEFAULT; CREATE INDEX ON c (x); INSERT INTO p VALUES (1, 'a');
            INSERT INTO c VALUES ('a', 1), (NULL, 1), (NULL, NULL), ('z', 1)
            """, "DELETE FROM c; INSERT INTO p VALUES (2, 'b'), (3, 'c')",
            "ALTER TABLE c ADD FOREIGN KEY (x, y) REFERENCES p MATCH FULL; INSERT INTO c VALUES ('b', 2)",
            "public.p lacks the row", "c1(,) c1(a,1) c1(b,2) p1(a,1) p1(b,2)"),
        ["temporal, unvalidated and unenforced foreign keys"] = ("""
            CREATE EXTENSION btree_gist; CREATE TABLE p (id int, r int4range, PRIMARY KEY (id, r WITHOUT OVERLAPS));
            CREATE TABLE c (id int, r int4range, FOREIGN KEY (id, PERIOD r) REFERENCES p (id, PERIOD r));
            INSERT INTO p VALUES (1, '[1,3)'), (1, '[3,5)'), (1, '[5,7)'); INSERT INTO c VALUES (1, '[2,4)'), (1, '[4,6)');
            CREATE TABLE k (id int PRIMARY KEY); CREATE TABLE loose (k int REFERENCES k NOT ENFORCED); CREATE TABLE late AS SELECT 1 k;
            INSERT INTO loose VALUES (1)
            """, "DELETE FROM c; DELETE FROM loose; DELETE FROM late; INSERT INTO p VALUES (2, '[1,3)'), (2, '[3,5)')",
            "DELETE FROM p WHERE r = '[5,7)'; INSERT INTO c VALUES (2, '[1,2)'); "
            + "ALTER TABLE late ADD FOREIGN KEY (k) REFERENCES k NOT VALID",
            "late_k_fkey", "c(1,\"[2,4)\") c(2,\"[1,2)\") loose(1) p(1,\"[1,3)\") p(1,\"[3,5)\") p(2,\"[1,3)\")"),
        ["the bounds of a partition attached since"] = (
            "CREATE TABLE t (k int) PARTITION BY LIST (k); CREATE TABLE a AS SELECT generate_series(1, 2) k", "DELETE FROM a",
            "ALTER TABLE t ATTACH PARTITION a FOR VALUES IN (1)", "violates partition constraint", "a(1)"),
        ["updates without a key, of the key, and into another partition"] = ("""
            CREATE TABLE l AS SELECT generate_series(1, 2) a, 0 b; CREATE TABLE k (a int PRIMARY KEY, b int); INSERT INTO k TABLE l;
            CREATE TABLE t (a int, part int, b int, PRIMARY KEY (a, part)) PARTITION BY LIST (part);
            CREATE TABLE t0 PARTITION OF t FOR VALUES IN (0); CREATE TABLE t1 PARTITION OF t DEFAULT; INSERT INTO t SELECT *, 0 FROM l
            """, "UPDATE l SET a = -a; UPDATE k SET a = -a; UPDATE t SET part = 1, b = 5",
            "UPDATE l SET b = 9 WHERE a = -1; UPDATE k SET b = 9 WHERE a = -1; UPDATE t SET b = 9 WHERE a = 1",
            "public.l (a, b)=(-1, 0), to delete", "k(-1,9) k(2,0) l(-1,9) l(2,0) t0(2,0,0) t1(1,1,9)"),
        ["moves that changed other columns, and new versions that equal other rows' old ones"] = ("""
            CREATE TABLE l AS SELECT generate_series(1, 3) v; CREATE TABLE k (v int PRIMARY KEY DEFERRABLE); INSERT INTO k TABLE l;
            CREATE TABLE t (v int, part int) PARTITION BY LIST (part); CREATE TABLE t0 PARTITION OF t FOR VALUES IN (0);
            CREATE TABLE t1 PARTITION OF t DEFAULT; INSERT INTO t SELECT v, 0 FROM l; CREATE TABLE other AS SELECT 1 v
            """, "UPDATE l SET v = v + 1; UPDATE k SET v = v + 1; UPDATE t SET part = 1, v = v + 1; DELETE FROM other",
            "UPDATE l SET v = 9 WHERE v = 4; UPDATE k SET v = 9 WHERE v = 4; UPDATE t SET v = 9 WHERE v = 2",
            "public.l (v)=(4), to delete", "k(2) k(3) k(9) l(1) l(2) l(9) other(1) t1(3,1) t1(4,1) t1(9,1)"),
        ["a large object deleted since"] = (
            "CREATE TABLE t AS SELECT lo_create(70001) o UNION ALL VALUES (lo_create(70002)), (5::oid)", "DELETE FROM t",
            "SELECT lo_unlink(70001)", "large object", "t(5) t(70002)"),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_conflict_blocks_the_undo_until_it_is_skipped(string name)
    {
        var (schema, sql, since, listed, rows) = Cases[name];
        await using var mistake = await Mistake.MakeAsync(servers, schema, sql, since, major: 18);
        string wrong = await mistake.RowsAsync();

        var script = await mistake.UndoAsync(apply: false, skip: true);
        var blocked = await mistake.UndoAsync();
        Assert.Equal((1, ""), (blocked.Status, blocked.Output));
        Assert.True(blocked.Notes.Contains(listed, StringComparison.Ordinal), blocked.Notes);
        Assert.Equal(wrong, await mistake.RowsAsync());

        Assert.Equal("", await mistake.PsqlAsync(script.Output));
        Assert.Equal(rows, await mistake.RowsAsync());
    }

    [Fact]
    public async Task Updates_on_full_pages_which_any_scan_prunes_are_skipped_as_a_whole()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t AS SELECT generate_series(1, 2000) v", "UPDATE t SET v = -v; UPDATE t SET v = 2 * v",
            "UPDATE t SET v = 0 WHERE v % 20 = 0");

        Assert.Equal(0, (await mistake.UndoAsync(skip: true)).Status);
        Assert.Equal(["2000 1800"], await mistake.Live.TextsAsync("SELECT count(*) || ' ' || count(*) FILTER (WHERE v > 0) FROM t"));
    }

    [Fact]
    public async Task Long_chains_of_conflicts_are_followed_to_their_ends()
    {
        await using var mistake = await Mistake.MakeAsync(servers, """
            CREATE TABLE list (id int PRIMARY KEY, up int REFERENCES list); CREATE INDEX ON list (up);
            INSERT INTO list SELECT i, nullif(i - 1, 0) FROM generate_series(1, 500) i;
            CREATE TABLE ranks (id int PRIMARY KEY, rank int UNIQUE DEFERRABLE, v int); INSERT INTO ranks SELECT id, id FROM list
            """, """
            DELETE FROM list WHERE id > 1; INSERT INTO list SELECT -i, nullif(1 - i, 0) FROM generate_series(1, 500) i;
            UPDATE ranks SET rank = rank + 1
            """, "DELETE FROM list WHERE id = 1; INSERT INTO list VALUES (0, -400); UPDATE ranks SET v = 1 WHERE id = 100");

        Assert.Equal(0, (await mistake.UndoAsync(skip: true)).Status);
        Assert.Equal(["-400 0 99"], await mistake.Live.TextsAsync(
            "SELECT concat_ws(' ', min(id), max(id), (SELECT count(*) FROM ranks WHERE rank = id)) FROM list"));
    }

    [Theory]
    [InlineData("UPDATE c SET id = 7 WHERE id = 2", "changed or deleted since")]
    [InlineData("DELETE FROM p WHERE id = 1", "c_p_fkey")]
    [InlineData("ALTER TABLE c ALTER id TYPE int USING id", "altered since")]
    [InlineData("CREATE TABLE d (c int REFERENCES c)", "altered since")]
    public async Task A_script_fails_as_a_whole_after_a_later_change(string later, string error)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Family, "DELETE FROM c WHERE id = 1; UPDATE c SET p = NULL");
        string script = (await mistake.UndoAsync(apply: false)).Output;
        await mistake.Live.RunAsync(later);
        string rows = await mistake.RowsAsync();

        Assert.Contains(error, await mistake.PsqlAsync(script), StringComparison.Ordinal);
        Assert.Equal(rows, await mistake.RowsAsync());
    }
}
