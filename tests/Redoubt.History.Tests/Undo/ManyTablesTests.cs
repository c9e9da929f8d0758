using System.Globalization;
using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Undo;

[Full]
public sealed class ManyTablesTests(StockServers servers)
{
    private const int Tables = 300, Columns = 100;

    [Fact]
    public async Task An_undo_does_not_read_the_definitions_of_other_tables()
    {
        string columns = string.Join(", ", Enumerable.Range(0, Columns).Select(i => $"c{i} int{(i < 5 ? " CHECK (true)" : "")}"));
        await using var mistake = new Mistake(await servers.CreateAsync(
            $"DO $$ BEGIN FOR i IN 1..{Tables} LOOP EXECUTE format('CREATE TABLE t%s ({columns})', i); END LOOP; END $$; "
            + "CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES t); INSERT INTO t VALUES (1), (2)"));

        // Hint bits that are set later would count as changed blocks.
        await mistake.Live.RunAsync("VACUUM (FREEZE, ANALYZE)");
        await mistake.CommitAsync("UPDATE t SET up = 1; DELETE FROM t WHERE id = 2");
        long keys = await RowsReadAsync(mistake.Live, "pg_constraint"), attributes = await RowsReadAsync(mistake.Live, "pg_attribute");

        Assert.Equal(0, (await mistake.UndoAsync()).Status);

        Assert.InRange(await RowsReadAsync(mistake.Live, "pg_constraint") - keys, 1, Tables);
        Assert.InRange(await RowsReadAsync(mistake.Live, "pg_attribute") - attributes, 1, Tables * Columns / 2);
        Assert.InRange(await RowsReadAsync(mistake.Timeline.At(mistake.Commit.End), "pg_attribute"), 1, Tables * Columns / 2);
    }

    /// <summary>A session reports its counts when it ends.</summary>
    private static async Task<long> RowsReadAsync(Database database, string catalog)
    {
        await Wait.ForAsync(
            "the other sessions to end",
            () => (database with { Name = "postgres" }).TextsAsync($"SELECT pid::text FROM pg_stat_activity WHERE datname = '{database}'"),
            sessions => sessions.Count == 0);
        var read = await database.TextsAsync(
            $"SELECT (seq_tup_read + idx_tup_fetch)::text FROM pg_stat_sys_tables WHERE relname = '{catalog}'");
        return long.Parse(read[0], CultureInfo.InvariantCulture);
    }
}
