using System.CommandLine;
using System.Text.Json;
using Redoubt.Local;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Costs;
using Redoubt.Tools.Bench.Disks;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Bench;

/// <summary>The benchmarks of cost, of limited disks and memory, and of ordinary work, at their smallest sizes.</summary>
public sealed class CostBenchTests
{
    [Soak]
    [Fact]
    public async Task Two_of_three_copies_are_in_other_zones_and_no_disk_stays_mounted()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("cost", "--copies", "3", "--mb", "2", "--seconds", "2", "--rate", "20");

        foreach (var (side, share) in new[] { ("redoubt", 2.0 / 3), ("peer", 1) })
        {
            Assert.Equal(share, Figure("between zones") / Figure("on the network"), tolerance: 0.25);
            Assert.InRange(Figure("written to the primary's disk"), 1, Figure("written to all disks") - 2000);

            double Figure(string name) => rows[$"a loaded MB, {name}"].GetProperty(side).GetDouble();
        }

        Assert.DoesNotContain($"{RepositoryLayout.Home}/bench-", await File.ReadAllTextAsync("/proc/mounts"), StringComparison.Ordinal);
    }

    [Soak]
    [Fact]
    public async Task One_client_commits_no_faster_than_a_limited_disk_writes()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("commit", "--disk-iops", "100", "--copies", "1", "--mb", "2", "--seconds", "3", "--clients", "1");

        Assert.InRange(rows["fio, buffered writes, IOPS"].GetProperty("redoubt").GetDouble(), 1, 120);
        Assert.All(["redoubt", "peer"], side => Assert.InRange(rows["1 client, sustained"].GetProperty(side).GetDouble(), 0.1, 120));
    }

    [Soak]
    [Fact]
    public async Task Orders_run_on_six_copies_and_each_sides_shared_buffers_count_against_its_memory()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("orders", "--warehouses", "1", "--seconds", "2", "--clients", "4", "--buffers-percent", "10,5");

        // The data is larger than either side's shared buffers, so all of them have been touched.
        foreach (var (side, buffersMiB) in new[] { ("redoubt", 64), ("peer", 32) })
        {
            Assert.InRange(Figure("shared memory within the primary's limit"), buffersMiB * 0.9, buffersMiB + 24);
            Assert.True(Figure("4 clients, sustained") > 0 && Figure("4 clients, sustained, p99") > 0);
            Assert.True(Figure("4 clients, a transaction, between zones") > 1);

            double Figure(string name) => rows[name].GetProperty(side).GetDouble();
        }
    }

    [Soak]
    [Fact]
    public async Task Reads_of_data_that_fits_in_memory_send_next_to_nothing_between_zones()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("reads", "--copies", "3", "--mb", "2", "--seconds", "1", "--clients", "2");

        Assert.True(rows["2 clients, sustained"].GetProperty("ratio").GetDouble() > 0);
        var sent = rows["2 clients, a transaction, between zones"];
        Assert.All(["redoubt", "peer"], side => Assert.InRange(sent.GetProperty(side).GetDouble(), 0, 0.2));
    }

    [Soak]
    [Fact]
    public async Task A_load_on_limited_disks_sets_six_copies_against_three_servers()
    {
        SkipWithoutDisks();
        var rows = await RowsAsync("load", "--disk-mbps", "125", "--mb", "8", "--rounds", "1");

        // Four copies are in other zones, and two standbys.
        var sent = rows["COPY of 8 MiB, for each MB, between zones"];
        Assert.Equal("stock 17, ANY 1 of 2", sent.GetProperty("peerName").GetString());
        Assert.InRange(sent.GetProperty("redoubt").GetDouble(), 3000, 6000);
        Assert.InRange(sent.GetProperty("peer").GetDouble(), 1500, 3000);
    }

    [Soak]
    [Fact]
    public async Task A_violated_condition_fails_the_run()
    {
        SkipWithoutDisks();
        string failure = await FailureAsync("SELECT 1");
        Assert.StartsWith("After the run, stock PostgreSQL violates condition 1;", failure, StringComparison.Ordinal);
    }

    [Soak]
    [Fact]
    public async Task A_server_that_exceeds_its_memory_fails_the_run()
    {
        SkipWithoutDisks();
        string failure = await FailureAsync($"SELECT length(repeat('x', {MemoryBudget.TotalMiB} << 20))");
        Assert.StartsWith("A server of stock PostgreSQL has run out of its 640 MiB", failure, StringComparison.Ordinal);
    }

    [Full]
    [Fact]
    public async Task Only_the_named_work_is_timed()
    {
        var (name, row) = Assert.Single(await RowsAsync("everyday", "--copies", "1", "--rounds", "1", "--part", "commits"));
        Assert.Equal(("commits", true), (name, row.GetProperty("ratio").GetDouble() > 0));
    }

    private static void SkipWithoutDisks() => Assert.SkipUnless(
        Environment.IsPrivilegedProcess && Tool.Find("sysbench") is not null && Tool.Find("fio") is not null,
        "It needs root, sysbench and fio.");

    private static async Task<Dictionary<string, JsonElement>> RowsAsync(params string[] arguments) =>
        (await JsonAsync(["bench", .. arguments, "-o", "json"])).GetProperty("rows").EnumerateArray()
            .ToDictionary(row => row.GetProperty("name").GetString()!);

    private static async Task<string> FailureAsync(string load)
    {
        var options = new BenchOptions(17, Copies: 1, Groups: 1, _ => { }) { Seconds = 1 };
        var run = new BenchRun(options, new RootCommand().Parse([]), new BenchReport("test"), default);
        var bench = new SustainedBench(run, new MemoryBudget(10, 10), [1], side => new InconsistentWorkload(side, load));
        return (await Assert.ThrowsAsync<CliException>(bench.RunAsync)).Message;
    }

    private sealed class InconsistentWorkload(string connectionString, string load) : IWorkload
    {
        public string Description => "One statement";

        public async Task<double> LoadAsync() => await BenchSql.QueryAsync<int>(connectionString, load, default);

        public Task<WorkloadRun> RunAsync(int clients, int seconds) => Task.FromResult(new WorkloadRun(1, 1, 1));

        public Task<string[]> ViolationsAsync() => Task.FromResult<string[]>(["condition 1"]);
    }
}
