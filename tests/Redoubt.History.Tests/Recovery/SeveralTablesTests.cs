using System.Text.Json;
using Redoubt.History.Recovery;
using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Recovery;

/// <summary>Several tables in one command.</summary>
[Full]
public sealed class SeveralTablesTests(StockServers servers)
{
    private const string Circle = """
        CREATE TABLE plans (id int PRIMARY KEY); INSERT INTO plans VALUES (1);
        CREATE TABLE teams (id int PRIMARY KEY, owner int, plan int REFERENCES plans); INSERT INTO teams VALUES (1, 1, 1);
        CREATE TABLE users (id int PRIMARY KEY, team int REFERENCES teams); INSERT INTO users VALUES (1, 1);
        ALTER TABLE teams ADD FOREIGN KEY (owner) REFERENCES users; CREATE VIEW joined AS SELECT team FROM teams JOIN users USING (id);
        CREATE TABLE p (n int PRIMARY KEY, who int REFERENCES users) PARTITION BY LIST (n);
        CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2);
        INSERT INTO p VALUES (1, 1), (2, 1); CREATE TABLE receipts (n int REFERENCES p)
        """;

    [Theory]
    [InlineData("TRUNCATE teams CASCADE", "table p1 teams users p public.teams --replace")]
    [InlineData("DROP TABLE teams, users, p CASCADE", "table p1 teams users p")]
    [InlineData("TRUNCATE teams CASCADE; DROP TABLE users CASCADE", "table teams users p --replace")]
    [InlineData("TRUNCATE teams CASCADE; DROP TABLE p2 CASCADE", "table teams users p p2 --replace")]
    [InlineData("DROP TABLE users, p2 CASCADE", "table users p2 teams p1 --replace")]
    public async Task Tables_that_refer_to_each_other_come_back_together(string wrong, string command)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Circle, wrong);

        var report = await mistake.RunAsync(command);

        await mistake.AssertAsBeforeAsync();
        Assert.Empty(report.Dependents);
        using var json = JsonDocument.Parse(RecoveryOutput.Json(report, "app", "0/1"));
        Assert.Equal(4, json.RootElement.GetProperty("tables").EnumerateArray().Sum(table => table.GetProperty("rows").GetInt32()));
    }

    [Theory]
    [InlineData("TRUNCATE teams CASCADE", "table p public.users public.teams --replace")]
    [InlineData("DROP TABLE p2 CASCADE", "table p public.p2 --replace")]
    public async Task Refusal_gives_the_whole_command_without_tables_that_are_not_needed(string wrong, string command)
    {
        await using var mistake = await Mistake.MakeAsync(servers, Circle, $"{wrong}; INSERT INTO plans VALUES (2)");

        var refusal = await Assert.ThrowsAsync<HistoryException>(() => mistake.RunAsync("table p --replace"));
        Assert.Equal(command, Assert.Single(refusal.Remedies!).Command);
        await mistake.RunAsync(command);

        Assert.Equal("2", await mistake.ReadAsync("DELETE FROM plans WHERE id = 2 RETURNING id"));
        await mistake.AssertAsBeforeAsync();
    }

    [Fact]
    public async Task Refusal_of_one_table_leaves_all_as_they_are()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, Circle,
            """
            DROP TABLE p CASCADE; INSERT INTO plans VALUES (2); CREATE TABLE newer (n int REFERENCES plans); INSERT INTO newer VALUES (2);
            CREATE TRIGGER repack BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
            ALTER TABLE users ENABLE ALWAYS TRIGGER repack
            """);
        string dump = await Mistake.DumpAsync(mistake.Live);

        Assert.Contains("delete those rows", await mistake.RefusalAsync("table p plans --replace"), StringComparison.Ordinal);
        Assert.Contains("trigger repack", await mistake.RefusalAsync("table p users --replace"), StringComparison.Ordinal);
        Assert.Contains("--as names one", await mistake.RefusalAsync("table p users --as copy"), StringComparison.Ordinal);

        Assert.Equal(dump, await Mistake.DumpAsync(mistake.Live));
    }
}
