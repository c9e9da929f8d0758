using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Tools.Bench;

namespace Redoubt.Cluster.Tests;

/// <summary>Volumes of 400 MB: before they are full that is said, what deletes gets through, and with room everything goes on.</summary>
public sealed class FullDiskTests
{
    private const int MiB = 400;
    private const string DiskFull = "53100";
    private const string Fill = "insert into t select g, string_agg(encode(sha512(float8send(random())), 'hex'), '') from generate_series(1, 20000) g, generate_series(1, 6) h group by g";

    [Fact, Soak]
    public async Task Pages_stop_growing_before_the_volumes_are_full_and_what_deletes_gets_through()
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(3, MiB);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, prepare: disks.Mount);
        await cluster.ExecuteAsync("create table t (id int, text text); alter table t alter text set storage plain");
        long rows = await FillAsync(cluster);
        var status = await cluster.WaitForAsync("a warning", s => s.Phase == "Degraded" && s.Message!.Contains("full", StringComparison.Ordinal));
        Assert.All(status.Processes.Where(p => p.Role == "storage"), p => Assert.True(p.Disk!.Free > 20 << 20, $"{p.Name}: {p.Disk.Free} bytes are left"));

        // What changes rows in place, deletes and drops is taken.
        await cluster.ExecuteAsync("delete from t where id % 100 = 0");
        Assert.True(await cluster.QueryAsync<long>("select count(*) from t") < rows);
        await cluster.ExecuteAsync("create table small as select 1 as one; drop table small");
        await cluster.ExecuteAsync("drop table t");
        await cluster.ExecuteAsync("checkpoint");
        await cluster.WaitForAsync("room after the drop", s => s.Phase == "Ready");
        await cluster.ExecuteAsync("create table t (id int, text text)");
        await cluster.ExecuteAsync(Fill);
        await cluster.VerifyAsync();
    }

    [Fact, Full]
    public async Task Drop_and_truncate_free_space_after_everything_restarted_on_volumes_that_a_foreign_file_has_filled()
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(1, MiB);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disks.Mount);
        await cluster.ExecuteAsync("create table t (id int, text text); alter table t alter text set storage plain");
        await cluster.ExecuteAsync(Fill);
        await cluster.ExecuteAsync(Fill);
        await cluster.ExecuteAsync("create table u (like t including storage); insert into u select * from t");
        await cluster.DrillAsync("stop", "compute");
        await cluster.DrillAsync("stop", "storage-0");
        using var foreign = disks.Fill();
        await cluster.DrillAsync("start", "storage-0");
        await cluster.DrillAsync("start", "compute");

        Assert.Equal(40_000, await cluster.QueryAsync<long>("select count(*) from u"));
        await cluster.ExecuteAsync("drop table u");
        await cluster.ExecuteAsync("truncate t");
        await cluster.WaitForAsync(
            "the pages of both tables, 30 MB each, to be gone",
            s => s.Processes.Where(p => p.Role == "storage").All(p => RepairBench.PagesIn(p.DataDir) < 20 << 20));
        await TestCluster.UntilAsync(async () => await TryFillAsync(cluster) is null, "tables to grow again");
        Assert.Equal(20_000, await cluster.QueryAsync<long>("select count(*) from t"));
    }

    [Fact, Full]
    public async Task The_default_history_window_gives_way_to_tables_that_together_exceed_the_volume()
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(1, MiB);
        var settings = new Dictionary<string, int> { ["REDOUBT_HORIZON_AGE_MS"] = 1000 };
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, prepare: disks.Mount, change: spec => spec with { HasDefaultHistory = true, Settings = settings });
        await cluster.ExecuteAsync("create table t (id int, text text); alter table t alter text set storage plain");
        for (int writtenMiB = 0; writtenMiB < MiB; writtenMiB += 15)
        {
            await cluster.ExecuteAsync("truncate t");
            Assert.Null(await TryFillAsync(cluster));
            await cluster.WaitForAsync("free space", s => s.Phase == "Ready");
        }

        await cluster.WaitForAsync("a shorter window", s => s.History is { Window: "1d", LimitedBy: not null, MaxBytes: (MiB << 20) / 4 });
    }

    [Fact]
    public async Task A_larger_volume_takes_rows_within_ten_seconds()
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(1, MiB);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disks.Mount);
        await cluster.ExecuteAsync("create table t (id int, text text); alter table t alter text set storage plain");
        long rows = await FillAsync(cluster);
        disks.Resize(2 * MiB);
        var resized = FairClock.Now;

        // By when the statement was sent: it computes 15 MB of rows, for as long as the machine takes.
        await Wait.UntilAsync("rows to be taken", async () =>
        {
            var sent = FairClock.Now - resized;
            string? refused = await TryFillAsync(cluster);
            Assert.True(refused is null || sent < TimeSpan.FromSeconds(10), refused);
            return refused is null;
        });

        Assert.True(await cluster.QueryAsync<long>("select count(*) from t") > rows);
        await cluster.WaitForAsync("no warning", s => s.Phase == "Ready");
    }

    [Fact]
    public async Task Log_alone_does_not_fill_a_volume()
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(3, MiB);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, prepare: disks.Mount);
        for (int written = 0; written < 1.25 * MiB; written += 25)
        {
            await cluster.WriteLogAsync(25);
            var status = await cluster.StatusAsync();
            Assert.DoesNotContain(status.Processes, p => p.Disk?.State == DiskStates.Full);
        }

        // WAL is removed once a second, by a thread with a low priority.
        await cluster.WaitForAsync(
            "the WAL to be removed", s => s.Phase == "Ready" && s.Processes.Count(p => p.Role == "storage" && p.Disk?.Free > 100 << 20) == 3);
    }

    [Theory, Soak]
    [InlineData(MiB)]
    [InlineData(330)] // room for one merge, if the log leaves it alone
    public async Task Neither_a_table_that_is_written_over_and_over_nor_a_replica_that_does_not_replay_fills_a_volume(int mib)
    {
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(1, mib);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1, prepare: disks.Mount);
        await cluster.ExecuteAsync("create table t as select i, 0 as v, md5(i::text) || md5((i * 7)::text) as text from generate_series(1, 200000) i");
        _ = await cluster.QueryAsync<string>("select pg_wal_replay_pause()::text", process: "replica-0");
        for (int round = 1; round <= 60; round++)
        {
            await cluster.ExecuteAsync($"update t set v = {round}, text = md5(random()::text) || md5(random()::text) where i % 3 = {round % 3}");
            await cluster.ExecuteAsync("vacuum t");
        }

        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<int>("select max(v) from t", process: "replica-0") == 60, "the replica to have started anew");
        await cluster.WaitForAsync("room", s => s.Phase == "Ready");
    }

    [Fact, Soak]
    public async Task Commits_wait_while_the_volumes_are_full_and_go_on_with_room()
    {
        const string Message = "select pg_logical_emit_message(true, 'x', repeat('y', 1000000)) from generate_series(1, 25)";
        SmallDisks.RequireMounts();
        using var disks = new SmallDisks(3, MiB);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, prepare: disks.Mount);
        await cluster.ExecuteAsync("create table t as select generate_series(1, 1000) i");
        await using var reader = await cluster.ConnectAsync();
        Task? waits = null;
        await using (disks.KeepFull())
        {
            await Wait.UntilAsync("a commit that waits", async () =>
            {
                waits = cluster.ExecuteAsync(Message);
                return await Task.WhenAny(waits, Task.Delay(TimeSpan.FromSeconds(10))) != waits;
            });

            var status = await cluster.WaitForAsync("the reason", s => s.Phase == "Unavailable" && s.Message!.Contains("volume full", StringComparison.Ordinal));
            Assert.Contains("MiB are free", status.Message, StringComparison.Ordinal);

            // Longer than the lease: who reads is not sent away because disks are full.
            await Task.Delay(TimeSpan.FromSeconds(14));
            await using var read = new NpgsqlCommand("select count(*) from t", reader);
            Assert.Equal(1000L, await read.ExecuteScalarAsync());
            Assert.False(waits!.IsCompleted);
        }

        await Wait.ForAsync("the commit", waits, patience: TimeSpan.FromSeconds(10));
        await cluster.WaitForAsync("all copies", s => s.Phase == "Ready");
        await cluster.VerifyAsync();
    }

    /// <summary>Inserts until the volume takes no more; returns rows.</summary>
    private static async Task<long> FillAsync(TestCluster cluster)
    {
        for (int i = 0; i < 40; i++)
        {
            if (await TryFillAsync(cluster) is not null)
            {
                return await cluster.QueryAsync<long>("select count(*) from t");
            }
        }

        Assert.Fail("the volume never said that it is full");
        return 0;
    }

    /// <summary>Null when the rows were taken, else what PostgreSQL said.</summary>
    private static async Task<string?> TryFillAsync(TestCluster cluster)
    {
        try
        {
            await cluster.ExecuteAsync(Fill);
            return null;
        }
        catch (PostgresException e) when (e.SqlState == DiskFull)
        {
            return e.MessageText;
        }
    }
}
