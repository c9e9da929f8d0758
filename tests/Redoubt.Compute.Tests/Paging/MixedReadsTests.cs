using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>
/// All kinds of reads at once, of a table that is larger than the disk, beside writes and a crash. Writers move amounts between two rows
/// that lie half the table apart, so a stale or misplaced page spoils a sum.
/// </summary>
[Full]
public sealed class MixedReadsTests
{
    private const int Rows = 120_000;
    private const int Half = Rows / 2;
    private const int Groups = 200;
    private const int PairsOfUpdate = 50;
    private const string Totals = "select count(*) || ' ' || sum(id) || ' ' || sum(amount) from t";
    private const string Serial = "set max_parallel_workers_per_gather = 0;";
    private const string Parallel = "set parallel_setup_cost = 0; set max_parallel_workers_per_gather = 2;";
    private const string Bitmap = Serial + "set enable_seqscan = off; set enable_indexscan = off; set effective_io_concurrency = 32;";
    private const string OneGroup = "select count(*) || ' ' || sum(amount) from t where part = (select (random() * 199)::int)";
    private static readonly string AllRows = FormattableString.Invariant($"{Rows} {(long)Rows * (Rows - 1) / 2} 0");

    private readonly TaskCompletionSource _recovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isKilled;
    private volatile bool _isDone;
    private RealAgent _agent = null!;

    [Fact]
    public async Task Every_answer_is_right_while_pages_are_prefetched_changed_evicted_and_cut_off()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var settings = new Dictionary<string, string>
        {
            ["REDOUBT_DISK_SIZE_FILE"] = volume.WriteFile("cache-size", "128"),
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "shared_buffers = '16MB'\nautovacuum = 'off'\njit = 'off'\n"),
        };
        _agent = await volume.StartAgentAsync("a", settings);
        await LoadAsync();
        var updates = new Worker(this, "100", _ => FormattableString.Invariant($"""
            with pair as (select (random() * 999)::int + i * {Half / PairsOfUpdate} id from generate_series(0, {PairsOfUpdate - 1}) i),
            moved as (update t set amount = amount + case when id < {Half} then 1 else -1 end
                where id = any (array(select unnest(array[id, id + {Half}]) from pair)) returning 1)
            select count(*) from moved
            """));
        Worker[] workers =
        [
            updates,
            new(this, AllRows, _ => Serial + Totals),
            new(this, AllRows, _ => Parallel + Totals),
            new(this, FormattableString.Invariant($"{Rows / Groups} 0"), _ => Bitmap + OneGroup),
            new(this, "200", _ => FormattableString.Invariant($"""
                select count(*) from (select (random() * {Half - 1})::int n from generate_series(1, 200)) pair
                where (select sum(amount) = 0 and count(*) = 2 from t where id in (n, n + {Half}))
                """)),
            new(this, "6000 0", RefillAsync),
        ];

        await UntilRoundsAsync(workers, 2);
        await KillPostgresAsync();
        await UntilRoundsAsync(workers, 1);
        _isDone = true;
        await Task.WhenAll(workers.Select(worker => worker.Running));

        // One update may have committed without an answer.
        string moved = await _agent.QueryAsync("select sum(amount) from t where amount > 0");
        Assert.InRange(int.Parse(moved, CultureInfo.InvariantCulture) - (updates.Rounds * PairsOfUpdate), 0, PairsOfUpdate);
        Assert.Equal("0", await _agent.QueryAsync("select count(*) from verify_heapam('t')"));
        await _agent.ExecuteAsync("select bt_index_check('t_pkey')");
        Assert.NotEqual(0, await PrefetchedAsync());

        _agent.Kill();
        settings["REDOUBT_CACHE_SIZE_MB"] = "0";
        settings["REDOUBT_CACHE_WARMING"] = "0";
        _agent = await volume.StartAgentAsync("b", settings);
        Assert.Equal(moved, await _agent.QueryAsync("select sum(amount) from t where amount > 0"));
        Assert.Equal(workers[3].Expected, await _agent.QueryAsync("set seed = 0;" + Bitmap + OneGroup));
        Assert.Equal(0, await PrefetchedAsync());
    }

    private static async Task UntilRoundsAsync(Worker[] workers, int more)
    {
        foreach (var (worker, before) in workers.Select(worker => (worker, worker.Rounds)).ToList())
        {
            for (int round = 1; round <= more; round++)
            {
                await Wait.UntilAsync("a round", () => worker.Rounds >= before + round || workers.Any(w => w.Running.IsCompleted));
                await Task.WhenAll(workers.Select(w => w.Running).Where(running => running.IsCompleted));
            }
        }
    }

    private async Task LoadAsync()
    {
        // Few rows a page: rows take time, and pages take room.
        await _agent.ExecuteAsync(FormattableString.Invariant($"""
            create extension amcheck;
            create table t (id int primary key, part int, amount int, pad text) with (fillfactor = 10);
            insert into t select i, i % {Groups}, 0, repeat('x', 90) from generate_series(0, {Rows - 1}) i;
            create index on t (part);
            create table cut (id int, round int, pad text) with (fillfactor = 10);
            create function plan_of(query text) returns text language plpgsql as
                $$ declare plan text; begin execute 'explain (format json) ' || query into plan; return plan; end $$
            """));
        await _agent.ExecuteAsync("vacuum analyze t");
        Assert.Equal("True", await _agent.QueryAsync("select pg_relation_size('t') >> 20 > 128"));
        Assert.Contains("Gather", await _agent.QueryAsync($"{Parallel} select plan_of($${Totals}$$)"), StringComparison.Ordinal);
        Assert.Contains("Bitmap Heap", await _agent.QueryAsync($"{Bitmap} select plan_of($${OneGroup}$$)"), StringComparison.Ordinal);
    }

    /// <summary>Cuts a table off and lets it grow again: no row of an earlier round may return.</summary>
    private async Task<string> RefillAsync(int round)
    {
        await _agent.ExecuteAsync(round % 4 == 3 ? "truncate cut" : "delete from cut");
        await _agent.ExecuteAsync("vacuum cut");
        await _agent.ExecuteAsync(
            FormattableString.Invariant($"insert into cut select i, {round}, repeat('x', 90) from generate_series(1, 6000) i"));
        return FormattableString.Invariant($"select count(*) || ' ' || count(*) filter (where round <> {round}) from cut");
    }

    private async Task KillPostgresAsync()
    {
        int killed = (await _agent.StatusAsync()).GetProperty("postgresPid").GetInt32();
        Assert.InRange(killed, 2, int.MaxValue);
        _isKilled = true;
        using var postmaster = Process.GetProcessById(killed);
        postmaster.Kill();
        await _agent.WhenAsync("another PostgreSQL", status => status.GetProperty("state").GetString() == "ready"
            && status.GetProperty("postgresPid").GetInt32() is > 0 and int pid && pid != killed);
        _recovered.SetResult();
    }

    private async Task<double> PrefetchedAsync() => (await _agent.MetricsAsync()).Split('\n')
        .Where(line => line.StartsWith("redoubt_pages_prefetched_total ", StringComparison.Ordinal))
        .Select(line => double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture)).Single();

    /// <summary>Asks again and again. Only the crash may fail a query, and nothing may change its answer.</summary>
    private sealed class Worker
    {
        private volatile int _rounds;

        public Worker(MixedReadsTests test, string expected, Func<int, string> query)
            : this(test, expected, round => Task.FromResult(query(round)))
        {
        }

        public Worker(MixedReadsTests test, string expected, Func<int, Task<string>> prepare)
        {
            Expected = expected;
            Running = RunAsync(test, prepare);
        }

        public string Expected { get; }

        public Task Running { get; }

        public int Rounds => _rounds;

        private async Task RunAsync(MixedReadsTests test, Func<int, Task<string>> prepare)
        {
            while (!test._isDone)
            {
                bool beganAfterCrash = test._recovered.Task.IsCompleted;
                try
                {
                    string seed = FormattableString.Invariant($"set seed = {_rounds % 1000 / 1000.0};");
                    Assert.Equal(Expected, await test._agent.QueryAsync(seed + await prepare(_rounds)));
                    Interlocked.Increment(ref _rounds);
                }
                catch (NpgsqlException) when (test._isKilled && !beganAfterCrash)
                {
                    await test._recovered.Task;
                }
            }
        }
    }
}
