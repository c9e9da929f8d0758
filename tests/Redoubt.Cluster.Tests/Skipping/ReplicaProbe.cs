using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Skipping;

/// <summary>Looks into a replica: which pages it holds, and whether they are the primary's.</summary>
internal sealed class ReplicaProbe(TestCluster cluster, string name)
{
    public const string Extensions = """
        CREATE EXTENSION amcheck; CREATE EXTENSION pageinspect; CREATE EXTENSION pg_buffercache; CREATE EXTENSION pg_prewarm;
        CREATE EXTENSION pg_visibility;
        """;

    public string Name => name;

    /// <summary>Adds a replica that fetches only what PostgreSQL reads or replays.</summary>
    public static async Task<ReplicaProbe> AddAsync(TestCluster cluster, string name, bool skips = true)
    {
        cluster.Supervisor.SetComputeVariable("REDOUBT_CACHE_SIZE_MB", "0");
        cluster.Supervisor.SetComputeVariable("REDOUBT_CACHE_WARMING", "0");
        cluster.Supervisor.SetComputeVariable("REDOUBT_REPLICA_SKIP", skips ? "1" : "0");
        await cluster.Supervisor.Replicas.AddAsync();
        return new ReplicaProbe(cluster, name);
    }

    public Task<T> QueryAsync<T>(string sql) => cluster.QueryAsync<T>(sql, process: name);

    public async Task<double> SkippedAsync() => (await cluster.MetricsAsync(name))["redoubt_replica_skipped_records_total"];

    /// <summary>The end of the primary's WAL. The commit flushes what VACUUM has written without one.</summary>
    public async Task<string> FlushAsync()
    {
        await cluster.ExecuteAsync("SELECT pg_logical_emit_message(true, 'flush', '')");
        return await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
    }

    public async Task<bool> HasReplayedAsync(string lsn)
    {
        try
        {
            return await QueryAsync<bool>($"SELECT pg_last_wal_replay_lsn() >= '{lsn}'");
        }
        catch (Npgsql.PostgresException e) when (e.SqlState == Npgsql.PostgresErrorCodes.SerializationFailure)
        {
            // The question has a snapshot too, which the replay may cancel.
            return false;
        }
    }

    public async Task CatchUpAsync()
    {
        string lsn = await FlushAsync();
        await TestCluster.UntilAsync(() => HasReplayedAsync(lsn), $"{name} to replay {lsn}");
    }

    /// <summary>The blocks of a relation that are in shared buffers or in the file.</summary>
    public async Task<long[]> HeldAsync(string relation, long below = long.MaxValue)
    {
        var held = new SortedSet<long>(await QueryAsync<long[]>($"""
            SELECT array(SELECT relblocknumber FROM pg_buffercache
                         WHERE relfilenode = pg_relation_filenode('{relation}') AND relforknumber = 0)
            """));
        string folder = (await cluster.StatusAsync()).Processes.Single(p => p.Name == name).DataDir!;
        var file = FileId.Of(await QueryAsync<string>($"SELECT pg_relation_filepath('{relation}')"));
        using var map = PageMap.Open(PageMap.PathOf(folder));
        for (long block = 0; block < map.Look(file, MapEntry.OfFile).Length / PageRedo.PageSize; block++)
        {
            if (map.SumOf(file, block) != PageSum.Absent)
            {
                held.Add(block);
            }
        }

        return [.. held.Where(block => block < below)];
    }

    /// <summary>Every tuple's place, transactions, link and data, every page's flag and map bits, and every index entry.</summary>
    public async Task AssertSamePagesAsync(string table, params string[] indexes)
    {
        string[] digests =
        [
            $"""
            SELECT md5(string_agg(concat_ws(' ', b, lp, lp_flags, t_xmin, t_xmax, t_ctid, t_infomask2, t_data), ';' ORDER BY b, lp))
            FROM generate_series(0, pg_relation_size('{table}') / 8192 - 1) b, heap_page_items(get_raw_page('{table}', b))
            """,
            $"SELECT md5(string_agg(v::text, ';' ORDER BY blkno)) FROM pg_visibility('{table}') v WHERE all_visible OR pd_all_visible",
            .. indexes.Select(index => $"""
                SELECT md5(string_agg(concat_ws(' ', blkno, btpo_prev, btpo_next, btpo_flags & 159, itemoffset, ctid, data, tids), ';'
                                      ORDER BY blkno, itemoffset))
                FROM bt_multi_page_stats('{index}', 1, -1) LEFT JOIN bt_page_items('{index}', blkno) ON true
                """),
        ];
        foreach (string digest in digests.Select(d => $"SELECT coalesce(({d}), '')"))
        {
            Assert.True(await cluster.QueryAsync<string>(digest) == await QueryAsync<string>(digest), $"{name} differs in: {digest}");
        }

        Assert.Equal(0, await QueryAsync<long>($"SELECT count(*) FROM pg_visibility('{table}') WHERE all_visible AND NOT pd_all_visible"));
        Assert.Equal(0, await QueryAsync<long>($"SELECT count(*) FROM verify_heapam('{table}')"));
        foreach (string index in indexes)
        {
            await QueryAsync<string>($"SELECT bt_index_check('{index}', true)::text");
        }
    }
}
