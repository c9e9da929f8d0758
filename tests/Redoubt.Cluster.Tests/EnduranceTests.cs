using System.Diagnostics;
using Npgsql;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Cluster.Tests;

/// <summary>What shows only with time: <c>./redoubt test --soak</c>. <c>REDOUBT_SOAK_MINUTES</c> gives another length, <c>REDOUBT_SEED</c> the faults of an earlier run.</summary>
public sealed class EnduranceTests
{
    /// <summary>Never killed, so that what it leaks adds up. So is the compute after the first quarter.</summary>
    private const string Survivor = "storage-0";
    private const int ChurnRows = 100_000;
    private const int ChurnSlice = 1_000;

    [Fact, Soak]
    public async Task An_hour_of_faults_every_few_seconds_loses_nothing_and_leaves_memory_and_disk_flat()
    {
        var quarter = Tier.SoakLength(minutes: 60) / 4;
        int faults = 0;
        var random = new Random(Seeds.Choose(1));
        await using var cluster = await TestCluster.StartAsync(copies: 6);
        var bank = new Bank(cluster, scale: 2) { ThinkTime = TimeSpan.FromMilliseconds(200) };
        await bank.CreateAsync();
        await cluster.ExecuteAsync($"CREATE TABLE churn (i int PRIMARY KEY, s text); INSERT INTO churn SELECT i, repeat(md5(i::text), 8) FROM generate_series(0, {ChurnRows - 1}) i");
        using var stop = new CancellationTokenSource(5 * quarter);
        var clients = Task.WhenAll(bank.RunAsync(4, stop.Token), ChurnAsync(cluster, stop.Token));
        var peaks = new List<Dictionary<string, double>>();
        for (var clock = Stopwatch.StartNew(); peaks.Count < 4;)
        {
            var peak = new Dictionary<string, double>();
            for (peaks.Add(peak); clock.Elapsed < peaks.Count * quarter; faults++)
            {
                string fault = await DisturbAsync(cluster, random, killsCompute: peaks.Count == 1);
                int seen = bank.Committed;
                await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 20), $"commits after: {fault}");
                foreach (var (name, value) in await MeasureAsync(cluster, fault))
                {
                    peak[name] = Math.Max(value, peak.GetValueOrDefault(name));
                }
            }

            TestContext.Current.SendDiagnosticMessage(
                $"quarter {peaks.Count}: {faults} faults, {bank.Committed} commits, log to {(await cluster.StatusAsync()).Vdl}; at most {string.Join(", ", peak.Select(p => $"{p.Value:0} {p.Key}"))}");
        }

        await stop.CancelAsync();
        await clients;
        await cluster.DrillAsync("wipe", "compute");
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();

        // Caches and the log's files fill in the first quarter. What grows steadily is twice as much in the last one as in the second.
        Assert.All(peaks[3], last => Assert.True(last.Value <= (peaks[1][last.Key] * 1.25) + 16, $"{last.Key}: {string.Join(", ", peaks.Select(p => $"{p[last.Key]:0}"))}"));
    }

    /// <summary>One fault, which lasts some seconds.</summary>
    /// <returns>What it was, for people.</returns>
    private static async Task<string> DisturbAsync(TestCluster cluster, Random random, bool killsCompute)
    {
        string any = $"storage-{random.Next(6)}", mortal = $"storage-{random.Next(1, 6)}";
        (string Kind, string Target, int Amount, string? Cure) fault = random.Next(killsCompute ? 12 : 10) switch
        {
            0 => ("kill", mortal, 0, null),
            1 => ("wipe", mortal, 0, null),
            2 => ("stop", random.Next(2) == 0 ? "zone-b" : "zone-c", 0, "start"),
            3 => ("corrupt", mortal, 1, null),
            4 => ("partition", any, 0, "heal"),
            5 => ("partition", "zone-a", 0, "heal"),
            6 => ("partition", "compute", 0, "heal"),
            7 => ("slow", any, 200, "heal"),
            8 => ("flap", any, 300, "heal"),
            9 => ("fill", any, 0, "heal"),
            10 => ("kill", "compute", 0, null),
            _ => ("wipe", "compute", 0, null),
        };
        string said = await cluster.DrillAsync(fault.Kind, fault.Target, fault.Amount);
        await Task.Delay(random.Next(1000, 5000));
        if (fault.Cure is not null)
        {
            await cluster.DrillAsync(fault.Cure, fault.Target);
        }

        return said;
    }

    /// <summary>Writes a table of constant size over and over: many times more log than there are pages.</summary>
    private static async Task ChurnAsync(TestCluster cluster, CancellationToken stop)
    {
        for (int from = 0; !stop.IsCancellationRequested; from = (from + ChurnSlice) % ChurnRows)
        {
            try
            {
                await cluster.ExecuteAsync($"UPDATE churn SET s = repeat(md5(random()::text), 8) WHERE i >= {from} AND i < {from + ChurnSlice}");
                if (from % (ChurnRows / 4) == 0)
                {
                    await cluster.ExecuteAsync("VACUUM churn");
                }
            }
            catch (NpgsqlException)
            {
                // The compute was killed.
            }

            await Task.Delay(700, CancellationToken.None);
        }
    }

    private static async Task<Dictionary<string, double>> MeasureAsync(TestCluster cluster, string fault)
    {
        var status = await cluster.WaitForAsync($"all copies to be whole after: {fault}", s => s.Phase == "Ready");
        var figures = new Dictionary<string, double>();
        foreach (var process in status.Processes.Where(p => p.Name is "compute" or Survivor))
        {
            figures[$"MiB of memory of {process.Name}"] = ProcFile.MemoryMiB(process.Pid, "VmRSS");
            figures[$"descriptors of {process.Name}"] = Directory.GetFileSystemEntries($"/proc/{process.Pid}/fd").Length;
            figures[$"threads of {process.Name}"] = Directory.GetDirectories($"/proc/{process.Pid}/task").Length;
        }

        var disks = status.Processes.Where(p => p.Role == "storage").Select(p => p.DataDir).ToArray();
        figures["MiB of a copy's disk"] = disks.Max(RepairBench.BytesIn) >> 20;
        figures["MiB of a copy's pages"] = disks.Max(RepairBench.PagesIn) >> 20;
        figures["MiB of database"] = await cluster.QueryAsync<long>("SELECT sum(pg_database_size(oid))::bigint FROM pg_database") >> 20;
        return figures;
    }
}
