using Npgsql;
using Redoubt.Archive;
using Redoubt.Local.Supervision;
using Redoubt.Postgres.Queries;
using Redoubt.Protocol.V1;
using Redoubt.Tools.Bench.Archiving;
using static Redoubt.Tools.Bench.History.HistoryBench;

namespace Redoubt.Tools.Bench.Sizes;

/// <summary>Times an undo and the reads of a restored cluster, whose pages are only in an object store with 30 ms of latency.</summary>
internal sealed class ReadThroughBench(BenchRun run, int denseMiB) : Measurement(run)
{
    private const int Rows = 10_000, Bases = 10, ColdRows = 15;
    private const string Sum = "SELECT count(*) || ' ' || sum(hashtext(t::text)) FROM orders t";
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(30);

    public async Task<List<Figure>> RunAsync(int mib)
    {
        SizedData.RequireSpace(Options, mib, denseMiB);
        await using var s3 = new DelayedS3(Delay);
        var undo = await UndoAsync(s3, mib);
        Say($"{undo.Name}: {undo.Value:0.0} s");

        // At this rate the copying does not get past the catalogs, and nothing else fetches a page ahead of the queries.
        var held = new Dictionary<string, int> { ["REDOUBT_RESTORE_MB_PER_S"] = 1, ["REDOUBT_CACHE_WARMING"] = 0 };
        return [undo, await InRestoreAsync(ReadRowsAsync), await InRestoreAsync(ScanAsync)];

        async Task<Figure> InRestoreAsync(Func<NpgsqlConnection, Task<Figure>> measure)
        {
            await using var restored = await BenchCluster.RestoreAsync(Options with { Tuning = held }, s3.UrlFor("restored"), Cancellation);
            await using var session = await BenchSql.ConnectAsync(restored.ConnectionString, Cancellation);
            return await measure(session);
        }
    }

    private async Task<Figure> UndoAsync(DelayedS3 s3, int mib)
    {
        var tuning = new Dictionary<string, int>(BaseBackups.Tuning) { ["REDOUBT_HORIZON_AGE_MS"] = 5000 };
        await using var cluster = await StartRedoubtAsync(Options with { Tuning = tuning }, CacheMiB, archive: s3.UrlFor("own"));
        await using var control = new ControlServer(cluster.Supervisor, cluster.Paths.ControlSocket);
        var archive = new VolumeArchive(s3.Objects, new ObjectSeal(), cluster.Volume.ToString("D"));
        string server = cluster.ConnectionString;
        var backups = new BaseBackups(Run, cluster, archive);
        var data = new SizedData(Run, server);
        await data.CreateSparseAsync(mib);
        await data.CreateDenseAsync(denseMiB);
        await data.RunAsync("CREATE TABLE orders (id int PRIMARY KEY, note text); "
            + $"INSERT INTO orders SELECT i, rpad(md5(i::text), 100, '.') FROM generate_series(1, {2 * Rows}) i");
        await backups.TakeAsync(mib + denseMiB);

        string expected = await QueryAsync<string>(server, Sum);
        string xid = await CommitAsync(server, $"DELETE FROM orders WHERE id <= {Rows}", Cancellation);
        ulong deleted = (ulong)await LogEndAsync(cluster);
        Say($"taking {Bases} base backups");
        for (int i = 0; i < Bases; i++)
        {
            string scattered = $"SELECT generate_series({i}, {denseMiB * SizedData.DenseRows}, 50000)";
            await data.RunAsync($"UPDATE dense SET id = id WHERE id IN ({scattered})");
            await backups.TakeAsync(mib + denseMiB);
        }

        bool IsGone(SegmentState copy) => copy.LogStart > deleted;
        await cluster.Copies.UntilAsync("remove the WAL of the DELETE", copies => copies.All(IsGone), Cancellation);
        var (seconds, _) = await CommandAsync(cluster, ["undo", xid, "--apply"]);
        Require(await QueryAsync<string>(server, Sum) == expected, "The undo has not restored the rows");
        return new Figure($"undo of {Rows} rows, {Bases} base backups ago, without a history window", "s", seconds);
    }

    /// <summary>Reads single rows. They are far apart and in descending order, so that none is prefetched.</summary>
    private async Task<Figure> ReadRowsAsync(NpgsqlConnection session)
    {
        List<double> seconds = [];
        for (long i = ColdRows; i > 0; i--)
        {
            long id = (i * denseMiB * SizedData.DenseRows / ColdRows) - 1;
            seconds.Add(await CountAsync(session, $"SELECT count(noise) FROM dense WHERE id = {id}", 1));
        }

        return new Figure("a cold row of a restored cluster, p50", "ms", Median(seconds) * 1000);
    }

    private async Task<Figure> ScanAsync(NpgsqlConnection session) => new(
        "a cold scan of a restored cluster", "MB/s",
        ((long)denseMiB << 20) / 1e6 / await CountAsync(session, "SELECT count(noise) FROM dense", (long)denseMiB * SizedData.DenseRows));

    private Task<double> CountAsync(NpgsqlConnection session, string sql, long expected) => SecondsAsync(
        async () => Require(await session.ScalarAsync<long>(sql, Cancellation) == expected, "The restored table has other rows"));
}
