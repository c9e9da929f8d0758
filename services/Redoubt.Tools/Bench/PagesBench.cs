using System.Diagnostics;
using System.Net;
using Npgsql;
using Redoubt.Local;
using Redoubt.Local.Verify;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Tools.Bench.Usage;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>
/// Random pages of one table from one storage process, asked as the compute asks: each client one page at a time. Warm, cold (the process started again, its
/// files forgotten by the kernel), and while a bulk load runs. The peer answers the same protocol from a file of as many pages.
/// </summary>
internal static class PagesBench
{
    private const string Peer = "pread of a file, same protocol";

    private sealed record Turn(LatencyFigures Reads, double Seconds, double ServerCpu)
    {
        public double PerSecond => Reads.Count / Seconds;

        public double? PerCore => ServerCpu > 0 ? Reads.Count / ServerCpu : null;
    }

    public static async Task<BenchReport> RunAsync(BenchOptions options, CancellationToken cancellation)
    {
        int mib = options.MiB[0];
        var lasts = TimeSpan.FromSeconds(options.Seconds);
        options.Say("starting Redoubt");
        await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
        await BenchSql.ExecuteAsync(redoubt.ConnectionString, CopyRows.Table, cancellation);
        await CopyRows.SendAsync(redoubt.ConnectionString, (long)mib << 20, cancellation);
        await BenchSql.ExecuteAsync(redoubt.ConnectionString, "CHECKPOINT", cancellation);
        var relation = await RelationAsync(redoubt, cancellation);
        int blocks = (int)(await BenchSql.QueryAsync<long>(redoubt.ConnectionString, "SELECT pg_relation_size('load')", cancellation) / PageRedo.PageSize);
        var router = new GroupRouter(options.Groups);
        var all = Enumerable.Range(0, blocks).Select(b => new PageKey(relation, Fork.Main, (uint)b)).Where(k => router.GroupOf(k) == 0);
        var (holder, held) = (await redoubt.Copies.HoldersAsync(cancellation)).MaxBy(copy => all.Count(k => copy.Pages.Holds(k)));
        PageKey[] keys = [.. all.Where(k => held.Holds(k))];
        using var files = new PageFileServer(blocks);

        var report = new BenchReport("pages");
        var server = new StorageSide(redoubt, holder, new SegmentId { Volume = redoubt.Volume.ToString(), Group = 0 });
        var end = new Lsn((ulong)await BenchSql.LogEndAsync(redoubt.ConnectionString, cancellation));
        await redoubt.CompleteAsync(holder, end, cancellation);
        var warmUp = await server.MeasureAsync(keys, 4, lasts, cancellation);
        options.Say($"{blocks} pages; {warmUp.Reads.Count} read for warm-up");
        foreach (int clients in options.Clients)
        {
            var (ours, theirs) = (await server.MeasureAsync(keys, clients, lasts, cancellation), Measure(files, keys, clients, lasts));
            Add(report, $"{clients} clients, warm", ours, theirs);
            options.Say($"{clients} clients, warm: p50 {ours.Reads.MedianMs:0.000} ms, p99 {ours.Reads.P99Ms:0.000} ms, {ours.PerSecond:N0} pages/s");
        }

        await redoubt.KillAsync(holder);
        FileCache.Drop((await redoubt.StatusAsync()).Processes.First(p => p.Name == holder).DataDir);
        await redoubt.CompleteAsync(holder, default, cancellation);
        files.DropCache();
        new Random(1).Shuffle(keys);
        Add(report, "1 client, cold", await server.MeasureAsync(keys, 1, lasts, cancellation, once: true), Measure(files, keys, 1, lasts, once: true));

        await BenchSql.ExecuteAsync(redoubt.ConnectionString, "CREATE TABLE other (LIKE load); ALTER TABLE load RENAME TO pages; ALTER TABLE other RENAME TO load", cancellation);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var loading = LoadUntilAsync(redoubt, enough.Token);
        var loaded = await server.MeasureAsync(keys, 4, lasts * 2, cancellation);
        await enough.CancelAsync();
        int mibLoaded = await loading;
        Add(report, "4 clients while a COPY runs", loaded, null);
        report.Notes.Add($"Latencies are per page, measured at the client; pages per core are based on the server's CPU time. {mibLoaded} MiB or more were loaded during the last row.");
        report.Notes.Add("The baseline has no page versions, checksums, WAL or TLS: it shows the cost of sockets and the kernel's page cache.");
        return report;
    }

    private static void Add(BenchReport report, string name, Turn ours, Turn? theirs)
    {
        report.Add($"{name}, p50", "ms", ours.Reads.MedianMs, theirs?.Reads.MedianMs, Peer);
        string of = $"{name}, p50";
        report.AddPart(of, "p99", "ms", ours.Reads.P99Ms, theirs?.Reads.P99Ms);
        report.AddPart(of, "longest", "ms", ours.Reads.LongestMs, theirs?.Reads.LongestMs, label: "maximum");
        report.AddPart(of, "pages", "1/s", ours.PerSecond, theirs?.PerSecond);
        report.AddPart(of, "pages a core", "1/s", ours.PerCore, theirs?.PerCore, label: "pages per core");
    }

    private static async Task<int> LoadUntilAsync(BenchCluster redoubt, CancellationToken enough)
    {
        const int Step = 64;
        int mib = 0;
        try
        {
            for (; ; mib += Step)
            {
                await CopyRows.SendAsync(redoubt.ConnectionString, Step << 20, enough);
            }
        }
        catch (Exception e) when (enough.IsCancellationRequested && e is OperationCanceledException or NpgsqlException)
        {
            return mib;
        }
    }

    private static async Task<RelFileLocator> RelationAsync(BenchCluster redoubt, CancellationToken cancellation)
    {
        const string Sql = "SELECT (SELECT dattablespace FROM pg_database WHERE datname = current_database())::bigint << 32 | (SELECT oid FROM pg_database WHERE datname = current_database())::bigint";
        long place = await BenchSql.QueryAsync<long>(redoubt.ConnectionString, Sql, cancellation);
        long node = await BenchSql.QueryAsync<long>(redoubt.ConnectionString, "SELECT pg_relation_filenode('load')::bigint", cancellation);
        return new RelFileLocator((uint)(place >> 32), (uint)place, (uint)node);
    }

    private static Turn Measure(PageFileServer files, PageKey[] keys, int clients, TimeSpan lasts, bool once = false)
    {
        var (reads, seconds) = Read(files.EndPoint, new StreamHello(PageStream.Magic, "", 0, 0), null, 0, default, keys, clients, lasts, once);
        return new Turn(reads, seconds, files.TakeCpuSeconds());
    }

    private static (LatencyFigures Reads, double Seconds) Read(
        IPEndPoint server, StreamHello hello, TlsIdentity? identity, ulong epoch, GroupPosition at, PageKey[] keys, int clients, TimeSpan lasts, bool once)
    {
        var took = new List<double>[clients];
        Exception? failure = null;
        var clock = Stopwatch.StartNew();
        var threads = Enumerable.Range(0, clients).Select(client => new Thread(() =>
        {
            try
            {
                var mine = took[client] = [];
                var random = new Random(client);
                using var stream = new PageStreamClient(server, hello, identity);
                for (int i = 0; clock.Elapsed < lasts && !(once && i == keys.Length); i++)
                {
                    mine.Add(stream.Read(keys[once ? i : random.Next(keys.Length)], epoch, at));
                }
            }
            catch (Exception e)
            {
                failure = e;
            }
        })).ToList();
        threads.ForEach(t => t.Start());
        threads.ForEach(t => t.Join());
        double seconds = clock.Elapsed.TotalSeconds;
        return failure is null ? (LatencyFigures.Of([.. took.SelectMany(t => t)]), seconds) : throw new CliException($"Pages could not be read: {failure.Message}");
    }

    /// <summary>The storage process that is measured.</summary>
    private sealed class StorageSide(BenchCluster redoubt, string holder, SegmentId segment)
    {
        public async Task<Turn> MeasureAsync(PageKey[] keys, int clients, TimeSpan lasts, CancellationToken cancellation, bool once = false)
        {
            var member = (await redoubt.StatusAsync()).Processes.First(p => p.Name == holder);
            using var client = new SegmentReader(holder, member.Endpoint!, redoubt.Identity);
            var state = await client.StateAsync(segment, cancellation);
            var hello = new StreamHello(PageStream.Magic, segment.Volume, (int)segment.Group, state.Epoch);
            double before = CpuOf(member.Pid!.Value);
            var (reads, seconds) = await Task.Run(
                () => Read(IPEndPoint.Parse(new Uri(member.Endpoint!).Authority), hello, redoubt.Identity, state.Epoch, new GroupPosition(state.ReadPoint, state.Applied), keys, clients, lasts, once), cancellation);
            return new Turn(reads, seconds, CpuOf(member.Pid.Value) - before);
        }

        private static double CpuOf(int pid) => ProcFile.TryRead($"/proc/{pid}/stat") is { } line ? ProcStat.Parse(line).CpuSeconds : 0;
    }
}
