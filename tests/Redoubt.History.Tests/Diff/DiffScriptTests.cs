using System.Text;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Diff;

[Full]
public sealed class DiffScriptTests(StockServers servers)
{
    private const string Shop = """
        CREATE TABLE t0 (id int PRIMARY KEY, v text, n numeric UNIQUE); CREATE TABLE t1 (id int, v text, n numeric);
        CREATE TABLE t2 (id int, v text, n numeric) PARTITION BY HASH (id);
        CREATE TABLE t2a PARTITION OF t2 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE t2b PARTITION OF t2 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        CREATE TABLE t3 (id int PRIMARY KEY DEFERRABLE, v text, n numeric);
        CREATE TABLE lines (id int REFERENCES t0 ON DELETE CASCADE ON UPDATE CASCADE); CREATE SEQUENCE s START 1000;
        INSERT INTO t0 SELECT g, repeat('x', 200), g FROM generate_series(1, 200) g; INSERT INTO t1 SELECT id % 9, v, 1 FROM t0;
        INSERT INTO t2 TABLE t1; INSERT INTO t3 TABLE t0; INSERT INTO lines SELECT id FROM t0;
        """;

    public static MatrixTheoryData<string, int> Cases => new(Migrations.All.Keys, [17, 18]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task The_script_turns_the_earlier_state_into_the_later_one(string migration, int major)
    {
        var (setup, change) = Migrations.All[migration];
        await using var states = await TwoStates.OfAsync(await servers.CreateAsync(setup, major), change);
        await states.AssertScriptAsync();
        Assert.DoesNotContain(await states.DiffAsync(HistoryOutput.Table), c => c != '\n' && char.IsControl(c));
    }

    [Theory]
    [InlineData(1, 17)]
    [InlineData(2, 18)]
    [InlineData(3, 17)]
    [InlineData(4, 18)]
    public async Task Random_changes_are_reproduced_from_the_changed_blocks_as_from_whole_tables(int seed, int major)
    {
        var random = new Random(seed);
        var changes = new StringBuilder();
        for (int i = 0; i < 40; i++)
        {
            string t = $"t{random.Next(4)}", some = $"WHERE id % {random.Next(5, 40)} = {random.Next(5)}";
            string[] rows =
            [
                $"DELETE FROM {t} {some}", $"UPDATE {t} SET v = md5(id::text) || '{i}' {some}", $"UPDATE {t} SET n = n * 1.0 {some}",
                $"UPDATE {t} SET id = nextval('s') {some}", $"UPDATE {t} SET v = NULL {some}", $"VACUUM {t}",
                $"INSERT INTO {t} (id, v) SELECT nextval('s'), repeat(md5(g::text), g * 99) FROM generate_series(1, 4) g",
                $"BEGIN; DELETE FROM {t} {some}; ROLLBACK", $"UPDATE {t} SET v = v {some}",
            ];
            string[] schema =
            [
                $"ALTER TABLE {t} ADD c{i} int DEFAULT {i}", $"ALTER TABLE {t} ADD c{i} float8 DEFAULT random()", $"VACUUM FULL {t}",
                $"CREATE INDEX i{i} ON {t} (id)", $"CREATE TABLE n{i} AS SELECT id FROM {t} {some}",
                $"ALTER TABLE {t} ALTER v TYPE varchar",
                $"ALTER TABLE {t} ADD CONSTRAINT k{i} CHECK (id >= 0)", $"CREATE VIEW v{i} AS SELECT id FROM {t}", "TRUNCATE t1",
            ];
            var choice = seed > 1 && random.Next(4) == 0 ? schema : rows;
            changes.Append(choice[random.Next(choice.Length)]).Append(";\n");
        }

        await using var states = await TwoStates.OfAsync(await servers.CreateAsync(Shop, major), changes.ToString());
        await states.AssertScriptAsync();
        await states.AssertScriptAsync(ChangedBlocks.Any);
        Assert.Equal(await states.DiffAsync(HistoryOutput.Json, changed: ChangedBlocks.Any), await states.DiffAsync(HistoryOutput.Json));
    }

    [Fact]
    public async Task Virtual_columns_and_named_not_null_constraints_are_followed()
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("CREATE TABLE t (a int, v int GENERATED ALWAYS AS (a + 1), b int); INSERT INTO t (a) VALUES (1)", 18),
            "ALTER TABLE t ALTER v SET EXPRESSION AS (a + 2), ADD w int GENERATED ALWAYS AS (a); UPDATE t SET b = 1;"
                + "ALTER TABLE t ADD CONSTRAINT filled NOT NULL b");
        await states.AssertScriptAsync();
    }

    [Theory]
    [InlineData("REFRESH MATERIALIZED VIEW m; INSERT INTO t VALUES (2)", "materialized view public.m")]
    [InlineData("CREATE USER MAPPING FOR PUBLIC SERVER s OPTIONS (password 'secret')", "user mapping")]
    public async Task What_no_script_can_express_is_refused_by_name(string change, string name)
    {
        await using var states = await TwoStates.OfAsync(
            await servers.CreateAsync("""
                CREATE TABLE t (i int); CREATE MATERIALIZED VIEW m AS TABLE t; INSERT INTO t VALUES (1);
                CREATE FOREIGN DATA WRAPPER w; CREATE SERVER s FOREIGN DATA WRAPPER w;
                """),
            change);
        var error = await Assert.ThrowsAsync<HistoryException>(() => states.DiffAsync(HistoryOutput.Sql));
        Assert.Contains(name, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", await states.DiffAsync(HistoryOutput.Json), StringComparison.Ordinal);
    }
}
