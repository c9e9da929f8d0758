using System.Diagnostics;
using Redoubt.Control.Streams;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>
/// Exactly once through random kills under writes. <c>REDOUBT_SEED</c> repeats the steps of an earlier run, and <c>REDOUBT_SOAK</c>
/// above 1 is the number of kills.
/// </summary>
public sealed class StreamKillTests
{
    /// <summary>The short form always takes the same steps.</summary>
    private const int ShortSeed = 2;

    private readonly int _seed = Seeds.Choose(ShortSeed);

    private readonly int _kills = !Tier.IsSoak ? 8
        : int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_SOAK"), out int asked) && asked > 1 ? asked : 100;

    private readonly List<string> _steps = [];
    private readonly Dictionary<string, TableFold> _folds = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    [Fact]
    public async Task Through_random_kills_the_events_folded_equal_the_tables_and_none_comes_twice()
    {
        await using var cluster = new StreamCluster();
        await cluster.UpAsync(version: 17 + (_seed & 1), "wal_level: logical", copies: 3, "--replicas", "1");
        var stream = await cluster.PrepareAsync("chaos");
        var workload = new Workload(stream, _seed);
        await workload.AddTableAsync("plain", Tier.IsSoak ? 300_000 : 10_000);
        await workload.AddTableAsync(Workload.FullTable, 1000);
        await workload.AddTableAsync("small", 100);
        var consumer = new EventFolder(stream.Folder);
        using var stop = new CancellationTokenSource();
        var clients = workload.RunAsync(stop.Token);
        try
        {
            await stream.CreateAsync();
            await KillAsync(stream, workload, consumer, clients);
            await stop.CancelAsync();
            await clients;

            // A stream that has found this table has also found the last migration.
            await workload.AddTableAsync("last", 1);
            string[] tables = await workload.TablesAsync();
            await stream.CatchUpAsync(tables.Length);
            Consume(stream, consumer);
            consumer.AssertNothingUncommitted();
            Assert.Equal(tables.Order(), _folds.Keys.Order());
            foreach (string table in tables)
            {
                // A consumer that read along and one that reads now have the same events.
                _folds[table].AssertEquals(await stream.RowsAsync(table));
                Assert.Equal(_folds[table].Counts, (await stream.AssertFoldsAsync(table)).Counts);
            }

            var counts = _folds.Values.SelectMany(fold => fold.Counts)
                .GroupBy(c => c.Key, c => c.Value).ToDictionary(g => g.Key, g => g.Sum());
            _steps.Add($"{workload.Committed} commits, {tables.Length} tables, events {string.Join(' ', counts)}, {_clock.Elapsed}");
            Assert.Superset(new HashSet<string> { "r", "c", "u", "d" }, counts.Keys.ToHashSet());
            await cluster.OnAsync("stream", "delete", stream.Name);
            await stream.AssertGoneAsync();
        }
        catch (InvalidDataException)
        {
            _steps.Add(cluster.LogsTail());
            throw;
        }
        finally
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"REDOUBT_SEED={_seed}\n{string.Join('\n', _steps)}");
            await stop.CancelAsync();
            await clients.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task KillAsync(TestStream stream, Workload workload, EventFolder consumer, Task clients)
    {
        var random = new Random(_seed);
        var faults = new StreamFaults(stream, random);
        var chores = random.Deal(Enum.GetValues<Chore>(), _kills);
        var schedule = random.Deal(Tier.IsSoak ? faults.All : faults.Basic, _kills);
        for (int round = 0; round < _kills; round++)
        {
            // The first kills come without a pause, so that they hit the first snapshot.
            bool isEarly = round < Math.Max(1, _kills / 20);
            var (awaitsChore, awaitsEvents, jitter) = (random.Next(3) > 0, random.Next(4) > 0, random.Next(150));
            int committed = workload.Committed;
            await TestCluster.UntilAsync(
                () => Task.FromResult(isEarly || clients.IsCompleted || workload.Committed > committed + 10), "commits");
            await (clients.IsCompleted ? clients : Task.CompletedTask);
            var chore = workload.DoAsync(chores[round]);
            await (awaitsChore && !isEarly ? Wait.ForAsync("the chore", chore) : Task.CompletedTask);

            // Without new events the kill hits the recovery from the one before.
            long bytes = isEarly && round == 0 ? 0 : consumer.Committed().Values.Sum();
            var status = await stream.UntilAsync(
                "more events",
                s => s.State != StreamStates.Stopped && (!(awaitsEvents || isEarly) || consumer.Committed().Values.Sum() > bytes));
            await Task.Delay(isEarly ? 0 : jitter);
            _steps.Add($"{_clock.Elapsed:mm\\:ss} {round}: {chores[round]}, {schedule[round].Name}; {status.State} at {status.Position}");
            await schedule[round].Inflict();
            await Wait.ForAsync("the chore", chore);
            Consume(stream, consumer);
        }
    }

    private void Consume(TestStream stream, EventFolder consumer)
    {
        foreach (string topic in consumer.Committed().Keys)
        {
            string table = topic[stream.TopicOf("").Length..];
            _folds.TryAdd(table, new TableFold(table));
            _folds[table].Apply(consumer.ReadNew(topic));
        }
    }
}
