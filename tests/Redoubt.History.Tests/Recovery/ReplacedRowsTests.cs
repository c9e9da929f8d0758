using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Recovery;

/// <summary><c>--replace</c>.</summary>
public sealed class ReplacedRowsTests(StockServers servers)
{
    [Fact]
    public async Task Rows_come_back_without_firing_anything_and_older_snapshots_keep_theirs()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n numeric, twice numeric GENERATED ALWAYS AS (n * 2) STORED);
            INSERT INTO t (n) VALUES (1.00), (2); CREATE VIEW v AS TABLE t; CREATE TABLE audit (what text);
            CREATE TABLE lines (id int REFERENCES t ON DELETE CASCADE); INSERT INTO lines VALUES (1);
            CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.audit VALUES (TG_OP); RETURN NULL; END $$;
            CREATE TRIGGER log AFTER INSERT OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION log(); ALTER TABLE t ENABLE ALWAYS TRIGGER log
            """,
            "UPDATE t SET n = 0");
        await using var older = await mistake.Live.ConnectAsync();
        await older.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", default);
        mistake.AtSnapshot = async () =>
        {
            Assert.Equal("0 0", await mistake.ReadAsync("SELECT n FROM t"));
            await Assert.ThrowsAsync<Npgsql.PostgresException>(() => mistake.Live.RunAsync("SET lock_timeout = 1; UPDATE t SET n = 5"));
        };

        var report = await mistake.RecoverAsync("t", replace: true);

        Assert.Equal((2, 2, "Kept."), (report.Rows, report.Tables[0].ReplacedRows, report.WayBack));
        Assert.Contains("public.lines", report.Notes[0], StringComparison.Ordinal);
        Assert.Contains("trigger log on public.t", report.Notes[1], StringComparison.Ordinal);
        Assert.Equal(["0", "0"], await older.TextsAsync("SELECT n::text FROM t", default));
        await mistake.AssertAsBeforeAsync();
    }

    [Fact]
    [Full]
    public async Task A_partition_that_has_come_or_gone_is_refused()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE a (v int) PARTITION BY LIST (v); CREATE TABLE b (v int) PARTITION BY LIST (v);
            CREATE TABLE moved PARTITION OF a DEFAULT; INSERT INTO a VALUES (1)
            """,
            "ALTER TABLE a DETACH PARTITION moved; ALTER TABLE b ATTACH PARTITION moved DEFAULT");

        Assert.Matches("detached", (await Assert.ThrowsAsync<HistoryException>(() => mistake.RecoverAsync("a", replace: true))).Message);
        Assert.Matches("attached", (await Assert.ThrowsAsync<HistoryException>(() => mistake.RecoverAsync("b", replace: true))).Message);
    }

    [Fact]
    [Full]
    public async Task Rules_unvalidated_checks_partitions_children_and_publications_stay_as_they_are()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE p (id serial, v text) PARTITION BY RANGE (id); CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (2);
            CREATE TABLE p2 PARTITION OF p DEFAULT; INSERT INTO p (v) VALUES ('a'), ('b'); CREATE PUBLICATION feed FOR TABLE p;
            ALTER TABLE p ADD CHECK (v > 'x') NOT VALID;
            CREATE TABLE a (id int); CREATE TABLE b (v text) INHERITS (a); INSERT INTO a VALUES (1); INSERT INTO b VALUES (2, 'b');
            CREATE RULE never AS ON DELETE TO a DO INSTEAD NOTHING; ALTER TABLE a ENABLE ALWAYS RULE never
            """,
            "TRUNCATE p RESTART IDENTITY; UPDATE a SET id = 0");

        await mistake.RecoverAsync("p", replace: true);
        await mistake.RecoverAsync("p2", replace: true);
        await mistake.RecoverAsync("a", replace: true);

        await mistake.AssertAsBeforeAsync();
    }

    [Fact]
    [Full]
    public async Task Changed_columns_are_followed_or_refused()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id serial, a varchar(5), b text, n numeric(9, 4)); INSERT INTO t (a, b, n) VALUES ('a', 'b', 1.2345)",
            """
            INSERT INTO t DEFAULT VALUES; ALTER TABLE t RENAME a TO c;
            ALTER TABLE t ALTER c TYPE text, ADD added int DEFAULT 7
            """);

        var notes = (await mistake.RecoverAsync("t", replace: true)).Notes;
        Assert.Equal(["added"], notes.Select(note => note.Split('"')[1]).Order());
        Assert.Equal("(1,a,b,1.2345,7) 3", await mistake.ReadAsync("SELECT t::text FROM t UNION ALL SELECT nextval('t_id_seq')::text"));

        await mistake.Live.RunAsync("ALTER TABLE t DROP c; ALTER TABLE t RENAME b TO a");
        await mistake.RefusedAsync("has taken the name a", "t", replace: true);
        await mistake.Live.RunAsync("ALTER TABLE t DROP a, ALTER n TYPE numeric(9, 2)");
        await mistake.RefusedAsync("column \"n\" of public.t has changed", "t", replace: true);
        await mistake.Live.RunAsync("DROP TABLE t; CREATE TABLE t (id int, a text, b text)");
        await mistake.RecoverAsync("t", replace: true);
        Assert.Equal("(1,a,b,1.2345)", await mistake.ReadAsync("SELECT t FROM t"));
        await mistake.Live.RunAsync("ALTER TABLE t SET UNLOGGED");
        await mistake.RefusedAsync("now unlogged", "t", replace: true);
    }

    [Fact]
    [Full]
    public async Task Violated_constraint_or_an_interrupt_changes_nothing()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int REFERENCES parent); CREATE TABLE twins (n int);
            INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1); INSERT INTO twins VALUES (1), (1);
            CREATE TABLE t (id serial); INSERT INTO t DEFAULT VALUES
            """,
            """
            TRUNCATE parent, child, twins, t RESTART IDENTITY; INSERT INTO parent VALUES (2); INSERT INTO child VALUES (2);
            ALTER TABLE twins ADD UNIQUE (n) DEFERRABLE
            """);
        string dump = await Mistake.DumpAsync(mistake.Live);
        using var interrupt = new CancellationTokenSource();
        mistake.AtSnapshot = interrupt.CancelAsync;

        await mistake.RefusedAsync(": table parent public.child --replace", "parent", replace: true);
        await mistake.RefusedAsync(": table child public.parent --replace", "child", replace: true);
        await mistake.RefusedAsync("twins_n_key", "twins", replace: true);
        Assert.False(interrupt.IsCancellationRequested, "A refusal leaves no snapshot.");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => mistake.RecoverAsync("t", null, replace: true, interrupt.Token));

        Assert.Equal(dump, await Mistake.DumpAsync(mistake.Live));
    }
}
