using System.Globalization;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Warming;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Tools.Bench;

namespace Redoubt.Compute.Tests.Warming;

/// <summary>Computes with empty disks, with real storage and a stock PostgreSQL.</summary>
[Full]
public sealed class CacheWarmingTests
{
    /// <summary>Rows of a page: few, because rows take time and pages are what is tested.</summary>
    private const int RowsPerPage = 5;
    private const int HotPages = 4_000;
    private const int SmallPages = 700;

    [Fact]
    public Task A_new_compute_fetches_what_was_in_use_and_nothing_else_and_answers_right_meanwhile() => WarmAsync(17);

    [Fact, Soak]
    public Task It_does_so_in_PostgreSQL_18() => WarmAsync(18);

    [Fact, Soak]
    public Task It_does_so_in_PostgreSQL_19() => WarmAsync(19);

    [Fact]
    public async Task Warming_evicts_nothing_and_a_replica_warms_only_for_its_own_readers()
    {
        const int Pages = 15_000;
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var first = await StartAsync(volume, "first");
        var hot = await CreateAsync(first, "hot", Pages);
        await first.ExecuteAsync(RandomReads("hot", Pages, 2 * Pages));
        ulong system = await SystemIdentifierAsync(first);
        await Wait.UntilAsync("the working set to be saved", () => hot.ListedPages(Stored(volume, system)) > Pages * 3 / 4);
        Assert.Equal(0, await first.StopAsync());

        var small = await StartAsync(volume, "small", ("REDOUBT_DISK_SIZE_FILE", volume.WriteFile("size", "128")));
        await WarmedAsync(small);
        Assert.InRange(hot.CachedPages(small), Pages / 4, Pages - 1);
        Assert.Equal(0, await MetricAsync(small, "redoubt_cache_evicted"));

        var replica = await StartAsync(volume, "replica", ("REDOUBT_ROLE", "replica"));
        await replica.ExecuteAsync("select count(*) from pg_class");
        Assert.Equal(0, await replica.StopAsync());
        Assert.Equal(0, hot.CachedPages(replica));
        Assert.False(File.Exists(Path.Combine(volume.StorageFolder(0), "working-set.replicas")));

        // Its readers use a tenth of the primary's pages. It takes them all, and leaves the next replica a list of that tenth.
        replica = await StartAsync(volume, "replica", ("REDOUBT_ROLE", "replica"));
        await replica.ExecuteAsync(RandomReads("hot", Pages / 10, Pages));
        await WarmedAsync(replica);
        Assert.InRange(hot.CachedPages(replica), Pages * 9 / 10, long.MaxValue);
        Assert.Equal(0, await replica.StopAsync()); // saves the list, however short the run was
        replica = await StartAsync(volume, "next", ("REDOUBT_ROLE", "replica"));
        await WarmedAsync(replica);
        Assert.InRange(hot.CachedPages(replica), Pages / 11, Pages / 9);
    }

    private static async Task WarmAsync(int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1) with { Groups = 2 }, version);
        var agent = await StartAsync(volume, "first");
        await agent.ExecuteAsync("create extension amcheck");
        var unused = await CreateAsync(agent, "unused", HotPages);
        if (version == 17)
        {
            // The I/O workers of later versions do not know for which statement they read.
            await agent.ExecuteAsync("vacuum analyze unused");
            await agent.ExecuteAsync("create index on unused (i); reindex table unused");
        }

        var hot = await CreateAsync(agent, "hot", HotPages);
        var cut = await CreateAsync(agent, "cut", SmallPages);
        var gone = await CreateAsync(agent, "gone", SmallPages);
        await agent.ExecuteAsync($"{RandomReads("cut", SmallPages, 5_000)}; {RandomReads("gone", SmallPages, 5_000)}");
        await agent.ExecuteAsync(RandomReads("hot", HotPages, 4 * HotPages));

        // Its pages are made in shared buffers, and are never read from their file.
        var buffered = await CreateAsync(agent, "buffered", 0);
        await agent.ExecuteAsync($"insert into buffered {Rows(SmallPages)}");
        ulong system = await SystemIdentifierAsync(agent);
        await Wait.UntilAsync(
            "the working set to be saved",
            () => Stored(volume, system) is var list && buffered.ListedPages(list) > SmallPages / 4
                && hot.ListedPages(list) > HotPages * 3 / 4 && cut.ListedPages(list) > 0 && gone.ListedPages(list) > 0);
        agent.Kill();

        // No query at all, and the compute before it died early.
        (await StartAsync(volume, "brief")).Kill();
        agent = await StartAsync(volume, "second");
        await WarmedAsync(agent);
        Assert.InRange(hot.CachedPages(agent), HotPages * 3 / 4, long.MaxValue);
        Assert.InRange(buffered.CachedPages(agent), SmallPages / 4, long.MaxValue);
        Assert.InRange(unused.CachedPages(agent), 0, HotPages / 20);
        Assert.InRange(await MetricAsync(agent, "redoubt_cache_warmed_pages_total"), HotPages * 3 / 4, 2 * HotPages);
        agent.Kill();

        agent = await StartAsync(volume, "off", ("REDOUBT_CACHE_WARMING", "0"));
        Assert.Equal(0, await agent.StopAsync());
        Assert.Equal(0, hot.CachedPages(agent));

        await ChangeWhileWarmingAsync(await StartAsync(volume, "third"));
    }

    private static async Task ChangeWhileWarmingAsync(RealAgent agent)
    {
        async Task CutAsync()
        {
            await agent.ExecuteAsync("delete from cut where i > 10");
            await agent.ExecuteAsync("vacuum cut");
            await agent.ExecuteAsync($"insert into cut select -i, pad from ({Rows(SmallPages)}) r");
        }

        await Task.WhenAll(
            agent.ExecuteAsync("update hot set pad = 'changed' where i % 7 = 0; checkpoint"),
            agent.ExecuteAsync("drop table gone; truncate buffered; insert into buffered values (1, 'new')"),
            CutAsync());
        await WarmedAsync(agent);
        const int HotRows = HotPages * RowsPerPage, CutRows = SmallPages * RowsPerPage;
        await agent.ExecuteAsync(RandomReads("unused", HotPages, 2 * HotPages)); // what follows comes from the files
        Assert.Equal(
            $"{HotRows} {HotRows / 7}",
            await agent.QueryAsync("select count(*) || ' ' || count(*) filter (where pad = 'changed') from hot"));
        Assert.Equal($"{CutRows + 10} 10", await agent.QueryAsync("select count(*) || ' ' || max(i) from cut"));
        Assert.Equal("new", await agent.QueryAsync("select string_agg(pad, '') from buffered"));
        Assert.Equal("0", await agent.QueryAsync("select count(*) from unnest('{hot,cut}'::regclass[]) t, verify_heapam(t)"));
        await agent.ExecuteAsync("select bt_index_check('hot_pkey', true), bt_index_check('cut_pkey', true)");
    }

    private static Task<RealAgent> StartAsync(RealVolume volume, string name, params (string Name, string Value)[] more) =>
        volume.StartAgentAsync(name, more
            .Append(("REDOUBT_PARAMETERS_FILE", volume.WriteFile("parameters", "shared_buffers = '8MB'\nautovacuum = 'off'\n")))
            .ToDictionary());

    private static string Rows(int pages) => $"select i, repeat('x', 120) pad from generate_series(1, {pages * RowsPerPage}) i";

    private static string RandomReads(string table, int pages, int reads) =>
        $"set seed = 0; select count((select pad from {table} where i = k)) "
        + $"from (select 1 + floor(random() * {pages * RowsPerPage})::int k from generate_series(1, {reads})) keys";

    private static async Task<Table> CreateAsync(RealAgent agent, string name, int pages)
    {
        await agent.ExecuteAsync($"create table {name} with (fillfactor = 10) as {Rows(pages)}; alter table {name} add primary key (i)");
        return new Table(await agent.QueryAsync($"select pg_relation_filepath('{name}')"));
    }

    private static async Task<ulong> SystemIdentifierAsync(RealAgent agent) =>
        (ulong)long.Parse(await agent.QueryAsync("select system_identifier from pg_control_system()"), CultureInfo.InvariantCulture);

    private static WorkingSet Stored(RealVolume volume, ulong system) =>
        Path.Combine(volume.StorageFolder(0), "working-set.primary") is var path && File.Exists(path)
            ? WorkingSet.Decode(StoredWorkingSet.Parser.ParseFrom(File.ReadAllBytes(path)).Contents.Span, system)
            : WorkingSet.Empty;

    private static Task WarmedAsync(RealAgent agent) => agent.WhenLoggedAsync("Cache warming cached");

    private static async Task<double> MetricAsync(RealAgent agent, string name) => MetricsText.Parse(await agent.MetricsAsync())[name];

    private sealed record Table(string File)
    {
        public long CachedPages(RealAgent agent) => LocalFiles.AllocatedOf(Path.Combine(agent.Folder, "pgdata", File)) / 8192;

        public int ListedPages(WorkingSet list) =>
            list.Extents.Where(e => File == $"base/{e.Key.Rel.DbOid}/{e.Key.Rel.RelNumber}").Sum(e => e.Count);
    }
}
