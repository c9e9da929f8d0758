using System.Globalization;
using Npgsql;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>A disk of 128 MB under databases that are larger: nobody fails, nothing is wrong, and the folder keeps its size.</summary>
[Full]
public sealed class EvictionTests
{
    private const int DiskMb = 128;
    private const int Ample = 1024;

    [Fact]
    public async Task A_transaction_larger_than_the_disk_sees_its_own_commands_and_what_it_made_is_whole()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume);
        await agent.ExecuteAsync("create extension amcheck");
        long most = 0;
        using var done = new CancellationTokenSource();
        var watching = Task.Run(async () =>
        {
            while (!done.IsCancellationRequested)
            {
                most = Math.Max(most, Allocated(agent.Folder));
                await Task.Delay(50);
            }
        });

        // The insert from itself must not see what it inserts; a cursor not what came after it.
        await using (var connection = new NpgsqlConnection(agent.ConnectionString))
        {
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            await using var transaction = await connection.BeginTransactionAsync(TestContext.Current.CancellationToken);
            async Task<long> Ask(string sql)
            {
                await using var command = new NpgsqlCommand(sql, connection, transaction);
                return Convert.ToInt64(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken), CultureInfo.InvariantCulture);
            }

            await Ask("create table t (i int, pad text); alter table t alter pad set storage plain; select 0");
            await Ask("insert into t select i, repeat('x', 900) from generate_series(1, 70000) i");
            await Ask("declare early cursor for select count(*) from t");
            await Ask("insert into t select i + 70000, pad from t");
            await Ask("update t set i = -i where i % 10 = 0");
            Assert.Equal(70_000, await Ask("fetch early"));
            Assert.Equal(140_000, await Ask("select count(*) from t"));
            await transaction.CommitAsync(TestContext.Current.CancellationToken);
        }

        await agent.ExecuteAsync("create index t_i on t (i)");
        await agent.ExecuteAsync("vacuum t");
        Assert.Equal("140000 8820000000", await agent.QueryAsync("select count(*) || ' ' || sum(case when i > 0 then i else 0 end) from t"));
        Assert.Equal("0", await agent.QueryAsync("select count(*) from verify_heapam('t')"));
        await agent.ExecuteAsync("select bt_index_check('t_i', true)");
        await done.CancelAsync();
        await watching;
        Assert.True(most < DiskMb * 1.05 * (1 << 20), $"{most >> 20} MiB of {DiskMb} were taken");
    }

    [Fact]
    public async Task A_table_of_five_times_the_disk_is_loaded_and_read()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume);

        // Few rows a page: what takes time is rows, and what takes room pages.
        await agent.ExecuteAsync("create table t (i int, pad text) with (fillfactor = 10)");
        await agent.ExecuteAsync("insert into t select i, repeat('x', 100) from generate_series(1, 500000) i");
        Assert.Equal("500000 125000250000", await agent.QueryAsync("select count(*) || ' ' || sum(i) from t"));
        long size = long.Parse(await agent.QueryAsync("select pg_relation_size('t') >> 20"), CultureInfo.InvariantCulture);
        Assert.InRange(size, 5 * DiskMb, int.MaxValue);

        // Who reads one page after the other does not wait for each.
        Assert.InRange(await MetricAsync(agent, "redoubt_pages_prefetched_total"), size * 128 / 2, double.MaxValue);
        Assert.InRange(await MetricAsync(agent, "redoubt_page_request_seconds_count"), 1, size * 128 / 8);
    }

    [Fact]
    public async Task The_cache_shrinks_and_grows_under_a_running_server()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume, Ample);
        await agent.ExecuteAsync("create table t with (fillfactor = 10) as select i, repeat('x', 100) pad from generate_series(1, 200000) i");
        string started = await agent.QueryAsync("select pg_postmaster_start_time()::text");
        Assert.InRange(Allocated(agent.Folder) >> 20, 2 * DiskMb, Ample);
        GiveDisk(volume, DiskMb);
        await Wait.UntilAsync("the cache to shrink", () => Allocated(agent.Folder) >> 20 < DiskMb);
        await Wait.UntilAsync(
            "PostgreSQL to reload", async () => await agent.QueryAsync("select setting || unit from pg_settings where name = 'max_wal_size'") == "32MB");
        GiveDisk(volume, Ample);
        await Wait.UntilAsync("it to grow", async () => await agent.QueryAsync("select sum(i) from t") == "20000100000" && Allocated(agent.Folder) >> 20 > 2 * DiskMb);
        Assert.Equal(started, await agent.QueryAsync("select pg_postmaster_start_time()::text"));
    }

    [Fact]
    public async Task Sorts_and_temporary_tables_larger_than_the_disk_go_to_storage_and_come_back()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume);
        Assert.Equal("0 200000", await agent.QueryAsync("""
            set work_mem = '8MB';
            select count(*) filter (where x <= before) || ' ' || count(*) from (
                select x, lag(x) over (order by x) before from (select md5(i::text) || repeat('y', 900) x from generate_series(1, 200000) i) s) s
            """));
        Assert.Equal("200000 20000120000", await agent.QueryAsync("""
            create temp table own as select i, repeat('x', 900) pad from generate_series(1, 200000) i;
            create index on own (i);
            update own set i = i + 10 where i % 100 = 0;
            select count(*) || ' ' || sum(i) from own
            """));
        Assert.NotEqual(0, await MetricAsync(agent, "redoubt_cache_spilled_bytes"));
    }

    [Fact]
    public async Task What_finds_no_room_fails_alone_and_everything_else_goes_on()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume);
        await agent.ExecuteAsync("create table t as select i, repeat('x', 900) pad from generate_series(1, 20000) i; create unlogged table u (i int, pad text)");
        const string Checkpointer = "select pid from pg_stat_activity where backend_type = 'checkpointer'";
        int checkpointer = int.Parse(await agent.QueryAsync(Checkpointer), CultureInfo.InvariantCulture);
        var refused = await Assert.ThrowsAsync<NpgsqlException>(() => agent.ExecuteAsync("insert into u select i, repeat('x', 900) from generate_series(1, 200000) i"));
        Assert.Equal("53100", ((PostgresException)refused.InnerException!).SqlState);
        Assert.Equal("20000", await agent.QueryAsync("select count(*) from t"));
        await agent.ExecuteAsync("truncate u"); // a transaction of its own: until it has ended the rows take their room
        await agent.ExecuteAsync("update t set i = i + 1");

        Assert.Equal($"{checkpointer}", await agent.QueryAsync(Checkpointer));
    }

    [Fact]
    public async Task After_a_crash_in_place_only_pages_that_the_log_has_changed_come_from_storage()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume, Ample);
        await agent.ExecuteAsync("create table t as select i, repeat('x', 900) pad from generate_series(1, 40000) i");
        await agent.ExecuteAsync("vacuum t");
        await agent.ExecuteAsync("do $$ begin for i in 1..300 loop execute format('create table s%s as select 1 i', i); end loop; end $$");
        await agent.ExecuteAsync("checkpoint");
        await agent.ExecuteAsync("update t set i = i + 1 where i <= 400"); // in memory only, and in the log
        int postgres = (await agent.StatusAsync()).GetProperty("postgresPid").GetInt32();
        using (var kill = System.Diagnostics.Process.Start("kill", ["-KILL", postgres.ToString(CultureInfo.InvariantCulture)]))
        {
            await kill.WaitForExitAsync(TestContext.Current.CancellationToken);
        }

        await agent.WhenAsync("another PostgreSQL", s => s.GetProperty("state").GetString() == "ready" && s.GetProperty("postgresPid").GetInt32() is var pid && pid > 0 && pid != postgres);
        await ReadAsync();

        // The agent too, twice: what was not asked for in the life between is still there.
        agent.Kill();
        agent = await StartAsync(volume, Ample);
        agent.Kill();
        agent = await StartAsync(volume, Ample);
        await ReadAsync();

        async Task ReadAsync()
        {
            // Many small files first: they take no place from the large one.
            await agent.ExecuteAsync("do $$ begin for i in 1..300 loop execute format('select i from s%s', i); end loop; end $$");
            double before = await FromStorageAsync(agent);
            Assert.Equal("40000 800020400", await agent.QueryAsync("select count(*) || ' ' || sum(i) from t"));
            double fetched = await FromStorageAsync(agent) - before;
            Assert.True(fetched < 1_000, $"{fetched} of 5,000 pages came from storage");
        }
    }

    private static async Task<double> FromStorageAsync(RealAgent agent) => await MetricAsync(agent, "redoubt_page_bytes_received_total") / 8192;

    private static async Task<double> MetricAsync(RealAgent agent, string name) => (await agent.MetricsAsync()).Split('\n')
        .Where(l => l.StartsWith(name + " ", StringComparison.Ordinal))
        .Sum(l => double.Parse(l.Split(' ')[1], CultureInfo.InvariantCulture));

    private static Task<RealAgent> StartAsync(RealVolume volume, int diskMb = DiskMb) => volume.StartAgentAsync("a", new Dictionary<string, string>
    {
        ["REDOUBT_DISK_SIZE_FILE"] = GiveDisk(volume, diskMb),
        ["REDOUBT_CACHE_WARMING"] = "0", // it would fetch pages before they are counted
        ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "shared_buffers = '16MB'\nautovacuum = 'off'\n"),
    });

    private static string GiveDisk(RealVolume volume, int mb) => volume.WriteFile("cache-size", mb.ToString(CultureInfo.InvariantCulture));

    private static long Allocated(string folder)
    {
        using var du = System.Diagnostics.Process.Start(new System.Diagnostics.ProcessStartInfo("du", ["-s", "-B1", folder]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        string said = du.StandardOutput.ReadToEnd();
        return long.TryParse(said.Split('\t')[0], CultureInfo.InvariantCulture, out long bytes) ? bytes : 0;
    }
}
