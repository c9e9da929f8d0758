using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Load;
using Redoubt.Load.Files;
using Redoubt.Load.Samples;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Sampling;

/// <summary>The load history, from PostgreSQL's sessions to <c>Redoubt.Storage load</c>.</summary>
public sealed class SamplingTests
{
    /// <summary>A sample may miss a second at each end of the wait, which is less than 5 % of this.</summary>
    private const int LockSeconds = 30;

    private const string Secret = "hush";

    private static readonly string[] WithSecrets =
    [
        "SELECT 'hush''hush', E'hush\\'hush', U&'hush', $$hush'$$, $a$hush$$hush$a$, 4242.4242 AS quotings /* hush /* hush */ hush */",
        "SELECT 'hush'\n'hush', x'4242', 4242 IN (4242, 4242) AS lists -- hush\n",
        "CREATE ROLE with_password PASSWORD 'hush'; SET app.token = hush; SET app.key TO \"hush\"",
        "DO $body$ BEGIN PERFORM 'hush', 4242; END $body$",
        "CREATE FUNCTION with_body() RETURNS text LANGUAGE sql AS 'SELECT ''hush'''; COMMENT ON FUNCTION with_body IS 'hush'",
        $"SELECT 1 AS cut, '{string.Concat(Enumerable.Repeat("hush ", 400))}'",
        "SELECT 1 AS gr\u00f6\u00dfe, $\u00e9$hush$\u00e8$hush$\u00e9$",
        "SELECT 1 AS nonconforming, 'hush\\' hush' -- '\n",
    ];

    [Fact]
    public async Task It_names_waits_and_blockers_holds_no_literal_and_explains_a_failover_and_a_sleep()
    {
        var began = DateTimeOffset.UtcNow;
        await using var cluster = await TestCluster.StartAsync(
            replicas: 1, parameters: new Dictionary<string, string> { ["log_statement"] = "all" },
            change: spec => TestCluster.WithLongLease(spec).WithGateway() with
            {
                Settings = new Dictionary<string, int> { ["REDOUBT_CACHE_WARMING"] = 0 },
            });
        var query = new LoadQuery { Volume = cluster.Volume.ToString(), From = began, Points = 1000 };
        await UntilAsync(cluster, query, "both computes to sample", report => report.Instances.Count == 2);

        // The sampler is in database postgres.
        await cluster.ExecuteAsync("CREATE DATABASE copy TEMPLATE postgres", "template1");
        await cluster.ExecuteAsync("CREATE DATABASE latin TEMPLATE template0 ENCODING LATIN1 LOCALE 'C' LOCALE_PROVIDER libc");
        await cluster.ExecuteAsync(
            "CREATE TABLE t (i int); INSERT INTO t VALUES (1); CREATE TABLE cold AS SELECT generate_series(1, 9999)");
        Assert.Equal(0, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication", process: "replica-0"));
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_get_wal_senders()", process: "replica-0"));

        double waited = await PlantLockWaitAsync(cluster, query);
        AssertNoLiterals(cluster);
        Assert.DoesNotContain("pg_stat_get_activity", cluster.LogOf("compute"), StringComparison.Ordinal);

        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
        var after = await UntilAsync(cluster, query, "the failover", report => report.Gaps.Any(g => g.Reason == LoadGapReason.Failover));
        Assert.Equal(waited, after.Blockers[0].WaitedSeconds, tolerance: waited * 0.05);
        await cluster.WaitForAsync("the cluster to be ready", status => status.Phase == "Ready");
        await WaitForStorageAsync(cluster, query);

        await cluster.Supervisor.Host.SleepAsync();
        var asleep = await UntilAsync(cluster, query, "the sleep", report => report.Gaps[^1].Reason == LoadGapReason.Asleep);
        Assert.Equal(asleep.To, asleep.Gaps[^1].To);
        Assert.Contains((await cluster.StatusAsync()).Processes, process => process.SleepingMs is not null);
    }

    /// <returns>The seconds that the sessions waited together, by PostgreSQL's clock.</returns>
    private static async Task<double> PlantLockWaitAsync(TestCluster cluster, LoadQuery query)
    {
        await using var holder = await cluster.ConnectAsync();
        await using var hold = new NpgsqlCommand("BEGIN; SET application_name = holder; UPDATE t SET i = 4242", holder);
        await hold.ExecuteNonQueryAsync();
        string psql = Path.Combine(await PostgresBinaries.EnsureAsync(TestMajor.Default), "psql");

        // Each last statement has its own query ID, or the texts that are cut before it would be one query.
        var others = WithSecrets.Select((sql, i) => Tool.RunAsync(
            psql, ["-Xq", Uri(sql), "-c", $"{sql}; SELECT pg_sleep({LockSeconds / 3}){string.Concat(Enumerable.Repeat(", 0", i))}"]))
            .ToList();
        var waiters = Enumerable.Range(0, 3).Select(_ => cluster.ExecuteAsync("UPDATE t SET i = i + 4242")).ToList();
        await TestCluster.UntilAsync(
            () => cluster.QueryAsync<bool>("SELECT count(*) = 3 FROM pg_locks WHERE NOT granted"), "three waiters");
        await UntilAsync(cluster, query, "the wait to last", report => report.Blockers.Sum(b => b.WaitedSeconds) >= 3 * LockSeconds);
        double waited = await cluster.QueryAsync<double>(
            "SELECT sum(extract(epoch FROM now() - query_start))::float8 FROM pg_stat_activity WHERE wait_event_type = 'Lock'");
        await holder.CloseAsync();
        await Task.WhenAll(waiters);
        Assert.All(await Task.WhenAll(others), result => Assert.True(result.ExitCode == 0, result.Error));

        // An idle agent sends seldom.
        var released = DateTimeOffset.UtcNow;
        await cluster.ExecuteAsync("SELECT pg_sleep(3)");
        var all = await UntilAsync(
            cluster, query, "later samples", r => r.Total.Skip((int)(released - r.From).TotalSeconds + 1).Any(t => t >= 0));
        var blocker = all.Blockers[0];
        Assert.Equal(
            ("postgres", "holder", "idle in transaction", "UPDATE t SET i = ?", "UPDATE t SET i = i + ?"),
            (blocker.User, blocker.Application, blocker.State, blocker.Query, blocker.BlockedQuery));
        Assert.Equal(waited, blocker.WaitedSeconds, tolerance: waited * 0.05);
        var locks = all.Series.Where(series => series.Name.StartsWith("Lock:", StringComparison.Ordinal));
        Assert.Equal(waited, locks.Sum(series => series.Values.Sum() ?? 0), tolerance: waited * 0.05);
        Assert.NotNull(all.Queries[0].QueryId);
        Assert.All(
            ["quotings", "IN (...) AS lists", "PASSWORD ?", "DO ?", "with_body", "AS cut, ? ...", "gr\u00f6\u00dfe", "nonconforming"],
            (string part) => Assert.Contains(all.Queries, q => q.Text.Contains(part, StringComparison.Ordinal)));
        return waited;

        string Uri(string sql) => $"postgresql://postgres@127.0.0.1:{cluster.Supervisor.Host.Port}/latin?client_encoding=UTF8"
            + (sql.Contains("nonconforming", StringComparison.Ordinal) && TestMajor.Default < 19
                ? "&options=-cstandard_conforming_strings%3Doff" : "");
    }

    private static void AssertNoLiterals(TestCluster cluster)
    {
        var terms = Directory.GetFiles(cluster.Paths.Folder, "m*-*.1", SearchOption.AllDirectories)
            .SelectMany(file => LoadFile.Read(File.ReadAllBytes(file))).SelectMany(minute => minute.Activities).Select(a => a.Query.Text);
        Assert.Contains(terms, text => text.Contains("quotings", StringComparison.Ordinal));
        Assert.DoesNotContain(
            terms, text => text.Contains(Secret, StringComparison.Ordinal) || text.Contains("4242", StringComparison.Ordinal));
    }

    /// <summary>While all of storage stands still, a commit waits for the quorum and a read for its page.</summary>
    private static async Task WaitForStorageAsync(TestCluster cluster, LoadQuery query)
    {
        await cluster.DrillAsync("wipe", "primary");
        await using var writer = await cluster.ConnectAsync();
        await using var reader = await cluster.ConnectAsync();
        await using NpgsqlCommand write = new("INSERT INTO t VALUES (1)", writer), read = new("SELECT count(*) FROM cold", reader);
        await write.ExecuteNonQueryAsync();
        await read.PrepareAsync();
        var since = query with { From = DateTimeOffset.UtcNow };
        await UntilAsync(cluster, since, "the new primary to sample", r => r.Gaps.All(g => g.To < r.To));
        string[] storage = [.. (await cluster.StatusAsync()).Processes.Where(p => p.Role == "storage").Select(p => $"{p.Pid}")];
        await Tool.RunAsync("kill", ["-STOP", .. storage]);
        Task[] waiting = [write.ExecuteNonQueryAsync(), read.ExecuteScalarAsync()];
        var clock = Stopwatch.StartNew();
        await Wait.UntilAsync("three samples", () => clock.Elapsed.TotalSeconds > 3);
        await Tool.RunAsync("kill", ["-CONT", .. storage]);
        await Task.WhenAll(waiting);
        await UntilAsync(cluster, since, "both waits", report =>
            report.Queries.Any(q => q.Text == "INSERT INTO t VALUES (?)" && q.Waits.ContainsKey(WaitNames.Quorum))
            && report.Queries.Any(q => q.Text == read.CommandText && q.Waits.ContainsKey(WaitNames.Pages)));
    }

    /// <summary>Each report starts a process, so they are two seconds apart.</summary>
    private static async Task<LoadReport> UntilAsync(TestCluster cluster, LoadQuery query, string what, Func<LoadReport, bool> condition)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(2));
        return await Wait.ForAsync(what, ReadAsync, condition, report => report.Blockers.Sum(b => b.WaitedSeconds));

        async Task<LoadReport> ReadAsync()
        {
            await pace.WaitForNextTickAsync();
            return await LoadReader.ReadAsync(query, cluster.Supervisor.StorageLaunches, async (copy, arguments, cancellation) =>
            {
                var result = await Tool.RunAsync(copy.Program, arguments, "/", copy.Environment, cancellation);
                return (result.ExitCode, result.Output, result.Error);
            }, default);
        }
    }
}
