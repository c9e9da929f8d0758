using Npgsql;
using Redoubt.Load.Files;
using Redoubt.Load.Samples;

namespace Redoubt.Cluster.Tests.Sampling;

/// <summary>The readings of a real PostgreSQL's counters, as storage has them.</summary>
public sealed class SamplingCountersTests
{
    private const int Calls = 300;

    [Fact]
    public async Task Commits_and_calls_are_those_of_the_clients_and_a_reset_is_a_gap()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 1, parameters: new Dictionary<string, string>
        {
            ["shared_preload_libraries"] = "pg_stat_statements",
            ["autovacuum"] = "off",
            ["max_connections"] = "50",
        });
        List<Reading> readings = [];
        var first = await NextAsync("the first reading", _ => true);
        Assert.Equal((null, null, StatementCoverage.NotInstalled), (first.Databases, first.CpuMs, first.Coverage));
        await using var client = await cluster.ConnectAsync();
        await RunAsync("CREATE SCHEMA \"\u00e5 b\"; SET search_path = \"\u00e5 b\"; CREATE EXTENSION pg_stat_statements");

        // An idle server has no commits, although the sampler has a transaction every second.
        var idle = await NextAsync("an idle period", r => r is { Coverage: StatementCoverage.All, Databases.Commits: 0 });
        Assert.Equal(47, idle.ConnectionLimit);
        Assert.InRange(idle.Connections, 1, 3);
        int before = readings.Count;
        for (int i = 0; i < Calls; i++)
        {
            await RunAsync("SELECT pg_stat_force_next_flush(), (SELECT count(*) FROM generate_series(1, 9999)) FROM pg_am LIMIT 2");
        }

        await NextAsync("all calls", _ => Counted().Sum(s => s.Calls) >= Calls && Sum().Databases?.Commits >= Calls);
        var counted = Assert.Single(Counted());
        Assert.Equal(("postgres", Calls, 2 * Calls, false), (counted.Database, counted.Calls, counted.Rows, counted.IsPartial));
        Assert.Equal(
            counted.Microseconds, await RunAsync($"SELECT (total_exec_time * 1000)::int8 FROM pg_stat_statements WHERE calls = {Calls}"));
        Assert.InRange(Sum().Databases!.Value.Commits, Calls, Calls + 9);
        Assert.InRange(Sum().CpuMs!.Value, 30, 2 * Sum().Milliseconds);

        await RunAsync("SELECT pg_stat_reset(), pg_stat_statements_reset()");
        await NextAsync("the gap", _ => Sum() is { Databases: null, Coverage: StatementCoverage.Unknown });
        Assert.NotNull(Sum().CpuMs);

        Reading Sum() => Reading.Sum(readings[before..]);

        IReadOnlyList<StatementCounts> Counted() => Sum().Statements;

        async Task<object?> RunAsync(string sql)
        {
            await using var command = new NpgsqlCommand(sql, client);
            return await command.ExecuteScalarAsync();
        }

        async Task<Reading> NextAsync(string what, Func<Reading, bool> condition)
        {
            for (int taken = 0; taken < 6; taken++)
            {
                await Wait.UntilAsync(what, () => Stored(cluster).Count > readings.Count);
                readings.Add(Stored(cluster)[readings.Count]);
                if (condition(readings[^1]))
                {
                    return readings[^1];
                }
            }

            throw new TimeoutException($"No reading shows {what}:\n{string.Join('\n', readings)}");
        }
    }

    private static List<Reading> Stored(TestCluster cluster)
    {
        string folder = Path.Combine(cluster.Supervisor.Definitions[0].DataDir, "load");
        string[] files = Directory.Exists(folder) ? Directory.GetFiles(folder, "m*.1", SearchOption.AllDirectories) : [];
        return [.. Minute.Merge(files.SelectMany(file => LoadFile.Read(File.ReadAllBytes(file)))).SelectMany(minute => minute.Readings)];
    }
}
