using System.Diagnostics;

namespace Redoubt.Cluster.Tests;

/// <summary>Very many relations and databases, most of which nobody touches: they cost a start next to nothing.</summary>
public sealed class ManyFilesTests
{
    private const double MostSeconds = 10;
    private const long MostMemory = 1L << 30;

    [Theory, Soak]
    [InlineData(200_000, 0)]
    [InlineData(0, 1_000)]
    public async Task A_compute_is_there_again_within_seconds(int tables, int databases)
    {
        await using var cluster = await TestCluster.StartAsync(copies: 1);
        await cluster.ExecuteAsync($"DO $$ BEGIN FOR i IN 1..{tables} LOOP EXECUTE format('CREATE TABLE t%s (i int)', i); IF i % 100 = 0 THEN COMMIT; END IF; END LOOP; END $$");
        for (int i = 0; i < databases; i++)
        {
            await cluster.ExecuteAsync($"CREATE DATABASE d{i} STRATEGY file_copy");
        }

        var killed = FairClock.Now;
        await cluster.DrillAsync("kill", "compute");
        Assert.Equal(tables, await cluster.QueryAsync<long>(@"SELECT count(*) FROM pg_class WHERE relname ~ '^t\d'"));
        Assert.InRange((FairClock.Now - killed).TotalSeconds, 0, MostSeconds);
        Assert.Equal(databases, await cluster.QueryAsync<long>(@"SELECT count(*) FROM pg_database WHERE datname ~ '^d\d'"));
        using var agent = Process.GetProcessById((await cluster.StatusAsync()).Processes.Single(p => p.Role == "primary").Pid!.Value);
        Assert.InRange(agent.PeakWorkingSet64, 1, MostMemory);
    }
}
