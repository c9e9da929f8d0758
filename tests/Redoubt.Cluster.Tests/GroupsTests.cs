using System.Diagnostics;

namespace Redoubt.Cluster.Tests;

/// <summary>Several protection groups go through what one does: quiet groups, log that is gone, all storage started again, kills and wipes.</summary>
public sealed class GroupsTests
{
    private const int Groups = 3;
    private static readonly TimeSpan HorizonAge = TimeSpan.FromSeconds(2);

    [Fact, Soak]
    public async Task Three_groups_pass_an_idle_night_trimmed_log_restarts_kills_and_wipes()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 3, groups: Groups);
        foreach (var process in cluster.Supervisor.Definitions)
        {
            var environment = (Dictionary<string, string>)process.Environment;
            environment["REDOUBT_LOG_FILE_MB"] = "1";
            environment["REDOUBT_LOG_RETENTION_MB"] = "2";
            environment["REDOUBT_HORIZON_AGE_MS"] = $"{HorizonAge.TotalMilliseconds}";
            await cluster.DrillAsync("kill", process.Name);
            await cluster.WaitForAsync($"{process.Name} with little log", s => s.Phase == "Ready");
        }

        var bank = new Bank(cluster, scale: 1);
        await bank.CreateAsync();
        await WorkAsync(bank, () => Task.CompletedTask);

        // Only group 0 has something to do, and the horizon passes the others' last entries by far.
        await cluster.ExecuteAsync("CHECKPOINT");
        var night = Stopwatch.StartNew();
        await TestCluster.UntilAsync(
            async () =>
            {
                await cluster.ExecuteAsync("SELECT pg_logical_emit_message(false, 'night', repeat('z', 2000))");
                return night.Elapsed > 5 * HorizonAge;
            },
            "the night to end");
        await cluster.DrillAsync("wipe", "compute");
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();

        // No group's log reaches back to where another's begins.
        await TestCluster.UntilAsync(
            async () =>
            {
                await cluster.ExecuteAsync("CREATE TABLE IF NOT EXISTS much (i int, s text); INSERT INTO much SELECT i, repeat(md5(i::text), 20) FROM generate_series(1, 10000) i");
                return Enumerable.Range(0, 3).All(i => Enumerable.Range(0, Groups).All(g => cluster.LogOf($"storage-{i}").Contains($"group {g}: removed log up to", StringComparison.Ordinal)));
            },
            "log of every group to be removed on every copy");
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => cluster.DrillAsync("kill", $"storage-{i}")));
        await cluster.DrillAsync("wipe", "compute");
        await bank.AssertNothingLostAsync();
        await cluster.DownAndUpAsync();
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();

        await WorkAsync(bank, async () =>
        {
            foreach (var (kind, target) in new[] { ("kill", "storage-0"), ("wipe", "storage-1"), ("kill", "compute"), ("wipe", "compute"), ("wipe", "storage-2") })
            {
                await cluster.WaitForAsync("all copies", s => s.Phase == "Ready");
                await cluster.DrillAsync(kind, target);
                int seen = bank.Committed;
                await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 100), $"work after {kind} {target}");
            }
        });
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();
        await cluster.DrillAsync("wipe", "compute");
        await bank.AssertNothingLostAsync();
    }

    private static async Task WorkAsync(Bank bank, Func<Task> meanwhile)
    {
        using var stop = new CancellationTokenSource();
        var clients = bank.RunAsync(4, stop.Token);
        int seen = bank.Committed;
        await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 200), "work");
        await meanwhile();
        await stop.CancelAsync();
        await clients;
    }
}
