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

namespace Redoubt.Tools.Bench.Pages;

/// <summary>
/// Random pages of one table from one storage process, asked as the compute asks: each client one page at a time. Warm, cold (the process started again, its
/// files forgotten by the kernel), and while a bulk load runs. The peer answers the same protocol from a file of as many pages.
/// </summary>
internal sealed class PagesBench(BenchRun run) : Measurement(run)
{
    private const string Peer = "pread of a file, same protocol";

    private sealed record Turn(LatencyFigures Reads, double Seconds, double ServerCpu)
    {
        public double PerSecond => Reads.Count / Seconds;

        public double? PerCore => ServerCpu > 0 ? Reads.Count / ServerCpu : null;
    }

    private static readonly NumberOption Size = NumberOption.MiB("--mb", "Size of the table in MiB.", 128);
    private static readonly NumbersOption Clients = NumbersOption.Clients(1, 16, 64);

    public static Benchmark Declaration => new("pages", run => new PagesBench(run).RunAsync())
    {
        Summary = "Measure page reads from one storage process (warm, cold and during a bulk load), "
            + "against pread behind the same socket.",
        Example = "--seconds 5",
        Options = [NumberOption.Seconds(5), Size, Clients],
        Repetitions = 1,
    };

    public async Task RunAsync()
    {
        int mib = Value(Size);
        var lasts = TimeSpan.FromSeconds(Options.Seconds);
        Say("starting Redoubt");
        await using var redoubt = await StartRedoubtAsync();
        await ExecuteAsync(redoubt, CopyRows.Table);
        await CopyRows.SendAsync(redoubt.ConnectionString, (long)mib << 20, Cancellation);
        await ExecuteAsync(redoubt, "CHECKPOINT");
        var relation = await RelationAsync(redoubt);
        int blocks = (int)(await QueryAsync<long>(redoubt, "SELECT pg_relation_size('load')") / PageRedo.PageSize);
        var router = new GroupRouter(Options.Groups);
        var all = Enumerable.Range(0, blocks).Select(b => new PageKey(relation, Fork.Main, (uint)b)).Where(k => router.GroupOf(k) == 0);
        var (holder, held) = (await redoubt.Copies.HoldersAsync(Cancellation)).MaxBy(copy => all.Count(k => copy.Pages.Holds(k)));
        PageKey[] keys = [.. all.Where(k => held.Holds(k))];
        using var files = new PageFileServer(blocks);

        var server = new StorageSide(redoubt, holder, new SegmentId { Volume = redoubt.Volume.ToString(), Group = 0 });
        var end = new Lsn((ulong)await LogEndAsync(redoubt));
        await redoubt.CompleteAsync(holder, end, Cancellation);
        var warmUp = await server.MeasureAsync(keys, 4, lasts, Cancellation);
        Say($"{blocks} pages; {warmUp.Reads.Count} read for warm-up");
        foreach (int clients in Value(Clients))
        {
            var (ours, theirs) = (await server.MeasureAsync(keys, clients, lasts, Cancellation), Measure(files, keys, clients, lasts));
            Add($"{clients} clients, warm", ours, theirs);
            Say($"{clients} clients, warm: p50 {ours.Reads.MedianMs:0.000} ms, p99 {ours.Reads.P99Ms:0.000} ms, {ours.PerSecond:N0} pages/s");
        }

        await redoubt.KillAsync(holder);
        FileCache.Drop((await redoubt.StatusAsync()).Processes.First(p => p.Name == holder).DataDir);
        await redoubt.CompleteAsync(holder, default, Cancellation);
        files.DropCache();
        new Random(1).Shuffle(keys);
        Add("1 client, cold", await server.MeasureAsync(keys, 1, lasts, Cancellation, once: true), Measure(files, keys, 1, lasts, once: true));

        await ExecuteAsync(redoubt, "CREATE TABLE other (LIKE load); ALTER TABLE load RENAME TO pages; ALTER TABLE other RENAME TO load");
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var loading = LoadUntilAsync(redoubt, enough.Token);
        var loaded = await server.MeasureAsync(keys, 4, lasts * 2, Cancellation);
        await enough.CancelAsync();
        int mibLoaded = await loading;
        Add("4 clients while a COPY runs", loaded, null);
        Report.Notes.Add($"Latencies are per page, measured at the client; pages per core are based on the server's CPU time. {mibLoaded} MiB or more were loaded during the last row.");
        Report.Notes.Add("The baseline has no page versions, checksums, WAL or TLS: it shows the cost of sockets and the kernel's page cache.");
    }

    private void Add(string name, Turn ours, Turn? theirs)
    {
        Report.Add($"{name}, p50", "ms", ours.Reads.MedianMs, theirs?.Reads.MedianMs, Peer);
        string of = $"{name}, p50";
        Report.AddPart(of, "p99", "ms", ours.Reads.P99Ms, theirs?.Reads.P99Ms);
        Report.AddPart(of, "longest", "ms", ours.Reads.LongestMs, theirs?.Reads.LongestMs, label: "maximum");
        Report.AddPart(of, "pages", "1/s", ours.PerSecond, theirs?.PerSecond);
        Report.AddPart(of, "pages a core", "1/s", ours.PerCore, theirs?.PerCore, label: "pages per core");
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

    private async Task<RelFileLocator> RelationAsync(BenchCluster redoubt)
    {
        const string Sql = "SELECT (SELECT dattablespace FROM pg_database WHERE datname = current_database())::bigint << 32 | (SELECT oid FROM pg_database WHERE datname = current_database())::bigint";
        long place = await QueryAsync<long>(redoubt, Sql);
        long node = await QueryAsync<long>(redoubt, "SELECT pg_relation_filenode('load')::bigint");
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
