using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Migration.Verification;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>Two stock servers, between which a test can set up logical replication by hand.</summary>
internal sealed class StockPair(SourceServer source, SourceServer target) : IAsyncDisposable
{
    private const string Marker =
        $"CREATE SCHEMA IF NOT EXISTS {Scope.OwnSchema}; CREATE TABLE IF NOT EXISTS {Scope.OwnSchema}.marks (id uuid)";

    public SourceServer Source => source;

    public SourceServer Target => target;

    public static async Task<StockPair> StartAsync(int sourceMajor, int targetMajor, params string[] sourceSettings) =>
        new(await SourceServer.StartAsync(sourceMajor, sourceSettings), await SourceServer.StartAsync(targetMajor));

    /// <summary>Subscribes one server's database <c>postgres</c> to all tables of the other's, and waits for the first copy.</summary>
    public static async Task SubscribeAsync(SourceServer publisher, SourceServer subscriber, bool copy = true)
    {
        await publisher.ExecuteAsync($"{Marker}; CREATE PUBLICATION redoubt_test FOR ALL TABLES");
        await subscriber.ExecuteAsync(Marker);
        await subscriber.ExecuteAsync(
            $"CREATE SUBSCRIPTION redoubt_test CONNECTION '{publisher.Uri()}' PUBLICATION redoubt_test WITH (copy_data = {copy})");
        await Wait.ForAsync(
            "the first copy", () => subscriber.QueryAsync<long>("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'"),
            left => left == 0, left => left, describe: () => File.ReadAllTextAsync(subscriber.Postgres.LogFile));
    }

    /// <summary>Waits until the subscriber has all that the publisher has committed.</summary>
    public static async Task CatchUpAsync(SourceServer publisher, SourceServer subscriber)
    {
        var mark = Guid.NewGuid();
        await publisher.ExecuteAsync($"INSERT INTO {Scope.OwnSchema}.marks VALUES ('{mark}')");
        await using var session = await subscriber.OpenAsync();
        await Wait.UntilAsync(
            "the subscriber", () => session.ScalarAsync<bool>($"SELECT true FROM {Scope.OwnSchema}.marks WHERE id = $1", default, mark),
            describe: () => File.ReadAllTextAsync(subscriber.Postgres.LogFile));
    }

    public async Task OnBothAsync(string sql)
    {
        await source.ExecuteAsync(sql, user: SourceServer.Admin);
        await target.ExecuteAsync(sql, user: SourceServer.Admin);
    }

    public CheckRequest Request(string user = "postgres", string targetUser = "postgres") =>
        new(new Server("source", source.ConnectionString(user)), new Server("target", target.ConnectionString(targetUser)));

    /// <summary>Compares as <see cref="SourceServer.Admin"/>.</summary>
    /// <param name="catchUp">Null: waits for the subscription.</param>
    /// <param name="batchRows">See <see cref="RowVerifier.BatchRows"/>.</param>
    public Task<VerifyResult> VerifyAsync(Func<Task>? catchUp = null, int batchRows = 200_000)
    {
        var (from, to) = Request(SourceServer.Admin);
        return new RowVerifier(from, to!, (_, _) => catchUp?.Invoke() ?? CatchUpAsync(source, target)) { BatchRows = batchRows }
            .RunAsync(["postgres"], TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await target.DisposeAsync();
        await source.DisposeAsync();
    }
}
