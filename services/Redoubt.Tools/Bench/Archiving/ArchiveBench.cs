using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Control.Status;
using Redoubt.Local.Archives;
using Redoubt.Processes;
using Redoubt.Verify;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>What the archive costs the clients, beside the same cluster without one, in turns; how far it is behind at the write limit; how much it stores; and how long a cluster takes
/// that is made of it.</summary>
internal sealed class ArchiveBench(BenchRun run) : Measurement(run)
{
    private const string Cost = "cost", Commits = "commits", Load = "load", Requests = "requests";
    private const int Clients = 16;

    /// <summary>What PostgreSQL calls the end of its log is behind the header of a page that has just begun.</summary>
    private const ulong LongestPageHeader = 40;

    /// <summary>Of the rows that fill a page of the loaded table, so many bytes are sent.</summary>
    private const int CopyBytesInPage = 55 * CopyRows.RowBytes;
    private const int PageBytes = 8192;

    /// <summary>REDOUBT_ARCHIVE_BASE_MB: so little log is not worth a base.</summary>
    private const ulong LogWithoutBase = 256 << 20;
    private static readonly TimeSpan LeadIn = TimeSpan.FromSeconds(2);

    private static readonly NumberOption Size = NumberOption.MiB("--mb", "Minimum size of the restored cluster in MiB.", 1024);

    private static readonly NumberOption Objects =
        new("--objects", "Number of small commits after the base backup, each in its own WAL object.", 86_400, Most: 500_000);

    private static readonly NumberOption LatencyMs =
        new("--latency-ms", "Latency of each object store request, in the parts commits and requests.", 30, Most: 2000, Least: 0);

    private static readonly NumberOption AfterLoad =
        new("--after-load", "Seconds from the end of the bulk load to the restore.", 60, Most: 3600, Least: 0);

    private static readonly ChoiceOption Part = ChoiceOption.OnePart(
        [Cost, Commits, Load, Requests],
        "cost: throughput, lag, and a restore right after a base backup; commits: a restore after many small commits; "
            + "load: a restore soon after a bulk load of --mb; requests: object store requests per month.");

    public static Benchmark Declaration => new("archive", run => new ArchiveBench(run).RunAsync())
    {
        Summary = "Measure archiving overhead, archive lag, object store requests and restore time.",
        Example = "--seconds 30 --copies 3",
        Options = [NumberOption.Seconds(30), NumberOption.Scale(50), Size, Part, Objects, LatencyMs, AfterLoad],
    };

    public Task RunAsync()
    {
        var latency = TimeSpan.FromMilliseconds(Value(LatencyMs));
        return RunPartsAsync(
            (Cost, CostAsync),
            (Commits, new SmallCommitsBench(Run, Value(Objects), latency).RunAsync),
            (Load, new BulkLoadBench(Run, Value(Size), TimeSpan.FromSeconds(Value(AfterLoad))).RunAsync),
            (Requests, new RequestsBench(Run, latency).RunAsync));
    }

    /// <summary>Loads rows that fill so many bytes of pages into the new table <c>load</c>.</summary>
    public static async Task LoadAsync(BenchOptions options, BenchCluster cluster, long bytes, CancellationToken cancellation)
    {
        options.Say($"loading {bytes >> 20} MiB");
        await BenchSql.ExecuteAsync(cluster.ConnectionString, CopyRows.Table, cancellation);
        await CopyRows.SendAsync(cluster.ConnectionString, bytes / PageBytes * CopyBytesInPage, cancellation);
    }

    /// <summary>Waits until all that a cluster has logged can be restored.</summary>
    public static async Task CaughtUpAsync(VolumeArchive archive, BenchCluster cluster, CancellationToken cancellation)
    {
        var planner = new RestorePlanner(archive);
        ulong end = (ulong)await BenchSql.LogEndAsync(cluster.ConnectionString, cancellation);
        async Task<bool> IsArchivedAsync() => (await planner.CompleteBasesAsync(cancellation)).Count > 0
            && (await planner.EndAsync(cancellation)).At + LongestPageHeader >= end;
        Require(
            await Polling.UntilAsync(IsArchivedAsync, TimeSpan.FromMilliseconds(200), TimeSpan.FromMinutes(30), cancellation),
            "The WAL was not archived within half an hour");
    }

    private async Task CostAsync()
    {
        using var folder = new TempFolder("redoubt-bench-archive-");
        await using (var archived = await StartRedoubtAsync(archive: folder.Url))
        {
            await CompareAsync(folder.Url, archived);
            await FillAsync(folder.Url, archived);
        }

        await RestoreAsync(folder.Url, folder.Path);
    }

    private async Task CompareAsync(string url, BenchCluster archived)
    {
        Say($"starting Redoubt again, {Options.Copies} copies, scale {Options.Scale}, without an archive");
        await using var plain = await StartRedoubtAsync();
        List<BenchCluster> sides = [plain, archived];
        await Turns.TakeAloneAsync(sides, rounds: 1, async (side, _) =>
        {
            await new PgBench(side.ConnectionString).InitializeAsync(Options.Scale, Cancellation);
            return await new PgBench(side.ConnectionString).TransactionsAsync(Clients, Math.Min(5, Options.Seconds), Cancellation);
        });

        using var archive = await ArchiveLocator.OpenAsync(url, null, archived.Volume, Cancellation);
        var runs = new List<(DateTimeOffset From, DateTimeOffset To)>();
        long log = 0;
        var turns = await Turns.TakeAloneAsync(sides, rounds: 2, async (side, _) =>
        {
            bool has = side == archived;
            Say($"{Clients} clients, {Options.Seconds} s, {(has ? "with" : "without")} an archive");
            long before = has ? await LogEndAsync(side) : 0;
            var began = DateTimeOffset.UtcNow;
            var result = await new PgBench(side.ConnectionString).TransactionsAsync(Clients, Options.Seconds, Cancellation);
            if (has)
            {
                runs.Add((began + LeadIn, DateTimeOffset.UtcNow));
                log += await LogEndAsync(side) - before;
                await CaughtUpAsync(archive.Archive, side, Cancellation);
            }

            return result.Tps;
        });

        List<double> without = turns[0], with = turns[1], lags = [];
        var pieces = await PiecesAsync(archive);
        runs.ForEach(run => lags.AddRange(ArchiveLag.Between([.. pieces.Select(p => (p.Piece, p.Written))], run.From, run.To)));
        long stored = pieces.Where(p => runs.Any(r => p.Written >= r.From - LeadIn && p.Written <= r.To + LeadIn)).Sum(p => p.Length);
        var lag = LatencyFigures.Of(lags);
        Report.Add($"{Clients} clients, with an archive", "tps", with.Average(), without.Average(), "without an archive");
        Report.Add("archive is behind, median", "ms", lag.MedianMs, label: "archive lag, p50");
        Report.Add("archive is behind, 99 %", "ms", lag.P99Ms, label: "archive lag, p99");
        Report.Add("archive is behind, most", "ms", lag.LongestMs, label: "archive lag, maximum");
        Report.Add("log stored", "MB", stored / 1e6, log / 1e6, "WAL written by PostgreSQL", label: "WAL archived");
        Report.Notes.Add($"Runs in order: without {without[0]:0}, with {with[0]:0}, with {with[1]:0}, without {without[1]:0} tps. Archive lag is the age of the newest archived transaction, sampled every 50 ms.");
    }

    /// <summary>Loads data until there is as much as was asked for, and waits until all is archived.</summary>
    private async Task FillAsync(string url, BenchCluster archived)
    {
        long missing = ((long)Value(Size) << 20) - await SizeAsync(archived);
        if (missing > 0)
        {
            await LoadAsync(Options, archived, missing, Cancellation);
        }

        using var archive = await ArchiveLocator.OpenAsync(url, null, archived.Volume, Cancellation);
        await CaughtUpAsync(archive.Archive, archived, Cancellation);

        // A backup as it is found when it is needed: a base follows a load as soon as the volume rests.
        Say("waiting for the next base backup");
        async Task<bool> IsBackedUpAsync() => await LogBehindBaseAsync(archive) <= LogWithoutBase;
        _ = await Polling.UntilAsync(IsBackedUpAsync, TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(10), Cancellation);
    }

    private Task<ulong> LogBehindBaseAsync(ArchiveLocator archive) => archive.AskAsync(async a =>
    {
        var end = await new RestorePlanner(a).EndAsync(Cancellation);
        return end.At - end.Base.At;
    });

    private Task<long> SizeAsync(BenchCluster cluster) =>
        QueryAsync<long>(cluster, "SELECT sum(pg_database_size(oid))::bigint FROM pg_database");

    private async Task RestoreAsync(string url, string folder)
    {
        ulong log;
        using (var archive = await ArchiveLocator.OpenAsync(url, null, null, Cancellation))
        {
            log = await LogBehindBaseAsync(archive);
        }

        Say("restoring a cluster from the archive");
        var clock = Stopwatch.StartNew();
        await using var restored = await BenchCluster.RestoreAsync(Options, url, Cancellation);
        await UntilDoneAsync(restored, "SELECT count(*) FROM pgbench_branches", TimeSpan.FromMinutes(2));
        double readable = clock.Elapsed.TotalSeconds;
        await restored.WholeAsync(Cancellation);
        double whole = clock.Elapsed.TotalSeconds, megabytes = await SizeAsync(restored) / 1e6;

        // What arrived is measured as it stands on the disk: pages are compressed there, and in the store.
        double arrived = (await restored.StatusAsync()).Processes.Where(p => p.Role == ProcessRoles.Storage).Sum(p => RepairBench.PagesIn(p.DataDir)) / 1e6;
        Say($"first query after {readable:0.0} s, all pages copied after {whole:0.0} s");
        double copied = await TransferProbe.CopyAsync(folder, (long)(arrived * 1e6), (await restored.StatusAsync()).Processes.First(p => p.Role == ProcessRoles.Storage).DataDir, Cancellation);
        Report.Add("restore until it answers", "s", readable, label: "restore, time to the first query");
        Report.Add("restore until all pages are there", "s", whole, label: "restore, time until all pages are copied");
        Report.Add("pages restored, all copies together", "MB/s", arrived / whole, copied, "the archive's objects copied to this disk, durably",
            label: "restore throughput, all copies");
        Report.Notes.Add(
            $"The restored databases have {megabytes:0} MB and take {arrived:0} MB on disk in {Plural.Of(Options.Copies, "copy", "copies")}; {log / 1e6:0} MB of WAL after the base backup were applied before the first query. MB are 10^6 bytes; the time includes the start of all processes.");
    }

    private async Task<IReadOnlyList<(LogObject Piece, DateTimeOffset Written, long Length)>> PiecesAsync(ArchiveLocator archive) =>
        await archive.AskAsync(async a =>
        {
            var pieces = new List<(LogObject, DateTimeOffset, long)>();
            await foreach (var found in a.ListAsync(LogObject.Folder(0), Cancellation))
            {
                if (LogObject.TryParse(found.Name, out var piece))
                {
                    pieces.Add((piece, found.Written, found.Length));
                }
            }

            return pieces;
        });
}
