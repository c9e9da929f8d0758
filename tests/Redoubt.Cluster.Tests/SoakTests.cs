using System.Diagnostics;

namespace Redoubt.Cluster.Tests;

/// <summary>The large ones: <c>./redoubt test --soak</c>.</summary>
public sealed class SoakTests
{
    [Fact, Soak]
    public async Task A_table_over_one_gigabyte_spans_segment_files_and_survives_a_cold_start()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 3, groups: 3);
        await cluster.ExecuteAsync("CREATE TABLE large (i int, s text)");
        const int Rows = 1_300_000;
        await using (var connection = await cluster.ConnectAsync())
        {
            string pad = new('x', 900);
            await using var writer = await connection.BeginBinaryImportAsync("COPY large FROM STDIN (FORMAT binary)");
            for (int i = 1; i <= Rows; i++)
            {
                await writer.StartRowAsync();
                await writer.WriteAsync(i);
                await writer.WriteAsync(pad);
            }

            await writer.CompleteAsync();
        }

        Assert.True(await cluster.QueryAsync<long>("SELECT pg_relation_size('large')") > 1L << 30);
        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal($"{Rows} {(long)Rows * (Rows + 1) / 2}", await cluster.QueryAsync<string>("SELECT count(*) || ' ' || sum(i) FROM large"));
        await cluster.ExecuteAsync("DELETE FROM large WHERE i > 100; ");
        await cluster.ExecuteAsync("VACUUM large");
        await cluster.DrillAsync("wipe", "compute");
        Assert.Equal(100L, await cluster.QueryAsync<long>("SELECT count(*) FROM large"));
        await cluster.VerifyAsync();
    }

    [Fact, Soak]
    public async Task Ten_minutes_of_kills_lose_nothing()
    {
        var random = new Random(Seeds.Choose(1));
        await using var cluster = await TestCluster.StartAsync(copies: 6, groups: 3);
        var bank = new Bank(cluster, scale: 5);
        await bank.CreateAsync();
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var clients = bank.RunAsync(16, stop.Token);
        while (!stop.IsCancellationRequested)
        {
            string target = random.Next(2) == 0 ? "compute" : $"storage-{random.Next(6)}";
            await cluster.DrillAsync(target == "compute" && random.Next(2) == 0 ? "wipe" : "kill", target);
            await Task.Delay(TimeSpan.FromSeconds(random.Next(2, 15)), CancellationToken.None);
        }

        await clients;
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();
    }

    [Fact, Soak]
    public async Task Two_of_six_then_a_zone_then_one_more_are_killed_and_wiped_round_after_round_and_nothing_is_lost()
    {
        string? soak = Environment.GetEnvironmentVariable("REDOUBT_SOAK");
        int rounds = int.TryParse(soak, out int asked) && asked > 1 ? asked : 30;
        var random = new Random(Seeds.Choose(1));
        await using var cluster = await TestCluster.StartAsync(copies: 6, groups: 3);
        var bank = new Bank(cluster, scale: 2);
        await bank.CreateAsync();
        for (int round = 1; round <= rounds; round++)
        {
            using var stop = new CancellationTokenSource();
            var clients = bank.RunAsync(8, stop.Token);
            await WorkAsync(bank);
            int one = random.Next(6), other = (one + random.Next(1, 6)) % 6;
            await Task.WhenAll(cluster.DrillAsync("wipe", $"storage-{one}"), cluster.DrillAsync("wipe", $"storage-{other}"));
            await WorkAsync(bank);
            var clock = Stopwatch.StartNew();
            await cluster.WaitForAsync($"round {round}: two wiped copies to be whole", s => s.Phase == "Ready");
            string two = $"{clock.Elapsed.TotalSeconds:0.0} s";

            // Four of six are a write quorum; three are enough to know all that it acknowledged.
            int zone = random.Next(3), left = Enumerable.Range(0, 6).Where(i => i % 3 != zone).ElementAt(random.Next(4));
            await cluster.DrillAsync("wipe", $"zone-{(char)('a' + zone)}");
            await cluster.DrillAsync("wipe", $"storage-{left}");
            clock.Restart();
            await cluster.WaitForAsync($"round {round}: a zone and one more to be whole", s => s.Phase == "Ready");
            TestContext.Current.SendDiagnosticMessage($"round {round}: whole again after {two} and {clock.Elapsed.TotalSeconds:0.0} s, {bank.Committed} commits");
            await WorkAsync(bank);
            await stop.CancelAsync();
            await clients;
            await bank.AssertNothingLostAsync();
            await cluster.VerifyAsync();
        }
    }

    private static async Task WorkAsync(Bank bank)
    {
        int seen = bank.Committed;
        await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 200), $"progress beyond {seen} commits");
    }
}
