using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Undo;

public sealed class RandomUndoTests(StockServers servers)
{
    [Fact]
    public Task A_dozen_random_transactions_are_undone() => RunAsync(0, RandomTransactions.Count(12), 17);

    [Theory]
    [Full]
    [InlineData(1, 17)]
    [InlineData(2, 17)]
    [InlineData(3, 18)]
    [InlineData(4, 18)]
    [InlineData(5, 19)]
    [InlineData(6, 19)]
    public Task Random_transactions_are_undone_on_every_version(int part, int major) => RunAsync(part, 25, major);

    [Fact]
    [Soak]
    public Task A_thousand_random_transactions_are_undone() => RunAsync(7, RandomTransactions.Count(1000), 18);

    private async Task RunAsync(int part, int count, int major)
    {
        var workload = new RandomTransactions(part);
        await using var mistake = new Mistake(await servers.CreateAsync(RandomTransactions.Schema, major));
        async Task<List<string>> ChecksumsAsync(string first)
        {
            await using var session = await mistake.Live.ConnectAsync();
            await session.ExecuteAsync(first, default);
            return await RandomTransactions.ChecksumsAsync(session);
        }

        for (int i = 0; i < count; i++)
        {
            var before = await ChecksumsAsync(workload.Drift());
            string sql = workload.Next();
            await mistake.CommitAsync(sql);
            if (i % 5 == 4)
            {
                await mistake.Live.RunAsync("VACUUM FULL items, events, audit");
            }

            await workload.WithWritersAsync(mistake.Live.ConnectAsync, async () =>
            {
                bool prints = i % 3 == 2;
                var (status, output, notes) = await mistake.UndoAsync(apply: !prints, skip: i % 4 == 3);
                Assert.True(status == 0 && !notes.Contains("conflict:", StringComparison.Ordinal), $"{sql}\n{notes}");
                Assert.Equal("", prints ? await mistake.PsqlAsync(output) : "");
            });
            var after = await ChecksumsAsync("SELECT");
            Assert.True(before.SequenceEqual(after), $"Transaction {i} left {string.Join(", ", after.Except(before))}:\n{sql}");
        }
    }
}
