using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Processes;
using Redoubt.Tools.Bench.Archiving;

namespace Redoubt.Tools.Bench;

/// <summary>What the archive costs the clients, beside the same cluster without one, in turns; how far it is behind at the write limit; how much it stores; and how long a cluster takes
/// that is made of it.</summary>
internal static class ArchiveBench
{
    private const int Clients = 16;

    /// <summary>What PostgreSQL calls the end of its log is behind the header of a page that has just begun.</summary>
    private const ulong LongestPageHeader = 40;

    /// <summary>Of the rows that fill a page of the loaded table, so many bytes are sent.</summary>
    private const int CopyBytesInPage = 55 * CopyRows.RowBytes;
    private const int PageBytes = 8192;

    /// <summary>REDOUBT_ARCHIVE_BASE_MB: so little log is not worth a base.</summary>
    private const ulong LogWithoutBase = 256 << 20;
    private static readonly TimeSpan LeadIn = TimeSpan.FromSeconds(2);

    public static async Task<BenchReport> RunAsync(BenchOptions options, ArchiveBenchOptions own, CancellationToken cancellation)
    {
        var report = new BenchReport("archive");
        foreach (string part in own.Part is null ? ArchiveBenchOptions.Parts : [own.Part])
        {
            await (part switch
            {
                ArchiveBenchOptions.Commits => SmallCommitsBench.RunAsync(options, own, report, cancellation),
                ArchiveBenchOptions.Load => BulkLoadBench.RunAsync(options, own, report, cancellation),
                ArchiveBenchOptions.Requests => RequestsBench.RunAsync(options, own, report, cancellation),
                _ => CostAsync(options, report, cancellation),
            });
        }

        return report;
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
        var (planner, clock) = (new RestorePlanner(archive), Stopwatch.StartNew());
        ulong end = (ulong)await BenchSql.LogEndAsync(cluster.ConnectionString, cancellation);
        while ((await planner.CompleteBasesAsync(cancellation)).Count == 0 || (await planner.EndAsync(cancellation)).At + LongestPageHeader < end)
        {
            if (clock.Elapsed > TimeSpan.FromMinutes(30))
            {
                throw new CliException("The WAL was not archived within half an hour.");
            }

            await Task.Delay(200, cancellation);
        }
    }

    private static async Task CostAsync(BenchOptions options, BenchReport report, CancellationToken cancellation)
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-bench-archive-").FullName, url = $"file://{folder}";
        try
        {
            await using (var archived = await BenchCluster.StartAsync(options, cancellation, archive: url))
            {
                await CompareAsync(options, url, archived, report, cancellation);
                await FillAsync(options, url, archived, cancellation);
            }

            await RestoreAsync(options, url, folder, report, cancellation);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task CompareAsync(BenchOptions options, string url, BenchCluster archived, BenchReport report, CancellationToken cancellation)
    {
        options.Say($"starting Redoubt again, {options.Copies} copies, scale {options.Scale}, without an archive");
        await using var plain = await BenchCluster.StartAsync(options, cancellation);
        var (without, with, lags) = (new List<double>(), new List<double>(), new List<double>());
        var runs = new List<(DateTimeOffset From, DateTimeOffset To)>();
        long log = 0;
        foreach (var cluster in new[] { plain, archived })
        {
            using (await ((IBenchSide)(cluster == plain ? archived : plain)).PauseAsync())
            {
                await new PgBench(cluster.ConnectionString).InitializeAsync(options.Scale, cancellation);
                _ = await new PgBench(cluster.ConnectionString).TransactionsAsync(Clients, Math.Min(5, options.Seconds), cancellation);
            }
        }

        using var archive = await ArchiveLocator.OpenAsync(url, null, archived.Volume, cancellation);
        for (int turn = 0; turn < 4; turn++)
        {
            // Without, with, with, without: what drifts does so on both sides.
            bool has = turn is 1 or 2;
            options.Say($"{Clients} clients, {options.Seconds} s, {(has ? "with" : "without")} an archive");
            using (await ((IBenchSide)(has ? plain : archived)).PauseAsync())
            {
                var cluster = has ? archived : plain;
                long before = has ? await BenchSql.LogEndAsync(cluster.ConnectionString, cancellation) : 0;
                var began = DateTimeOffset.UtcNow;
                (has ? with : without).Add((await new PgBench(cluster.ConnectionString).TransactionsAsync(Clients, options.Seconds, cancellation)).Tps);
                if (has)
                {
                    runs.Add((began + LeadIn, DateTimeOffset.UtcNow));
                    log += await BenchSql.LogEndAsync(cluster.ConnectionString, cancellation) - before;
                    await CaughtUpAsync(archive.Archive, cluster, cancellation);
                }
            }
        }

        var pieces = await PiecesAsync(archive, cancellation);
        runs.ForEach(run => lags.AddRange(ArchiveLag.Between([.. pieces.Select(p => (p.Piece, p.Written))], run.From, run.To)));
        long stored = pieces.Where(p => runs.Any(r => p.Written >= r.From - LeadIn && p.Written <= r.To + LeadIn)).Sum(p => p.Length);
        var lag = LatencyFigures.Of(lags);
        report.Add($"{Clients} clients, with an archive", "tps", with.Average(), without.Average(), "without an archive");
        report.Add("archive is behind, median", "ms", lag.MedianMs, label: "archive lag, p50");
        report.Add("archive is behind, 99 %", "ms", lag.P99Ms, label: "archive lag, p99");
        report.Add("archive is behind, most", "ms", lag.LongestMs, label: "archive lag, maximum");
        report.Add("log stored", "MB", stored / 1e6, log / 1e6, "WAL written by PostgreSQL", label: "WAL archived");
        report.Notes.Add($"Runs in order: without {without[0]:0}, with {with[0]:0}, with {with[1]:0}, without {without[1]:0} tps. Archive lag is the age of the newest archived transaction, sampled every 50 ms.");
    }

    /// <summary>Loads data until there is as much as was asked for, and waits until all is archived.</summary>
    private static async Task FillAsync(BenchOptions options, string url, BenchCluster archived, CancellationToken cancellation)
    {
        long missing = ((long)options.MiB[0] << 20) - await SizeAsync(archived, cancellation);
        if (missing > 0)
        {
            await LoadAsync(options, archived, missing, cancellation);
        }

        using var archive = await ArchiveLocator.OpenAsync(url, null, archived.Volume, cancellation);
        await CaughtUpAsync(archive.Archive, archived, cancellation);

        // A backup as it is found when it is needed: a base follows a load as soon as the volume rests.
        options.Say("waiting for the next base backup");
        var clock = Stopwatch.StartNew();
        while (await LogBehindBaseAsync(archive, cancellation) > LogWithoutBase && clock.Elapsed < TimeSpan.FromMinutes(10))
        {
            await Task.Delay(500, cancellation);
        }
    }

    private static Task<ulong> LogBehindBaseAsync(ArchiveLocator archive, CancellationToken cancellation) => archive.AskAsync(async a =>
    {
        var end = await new RestorePlanner(a).EndAsync(cancellation);
        return end.At - end.Base.At;
    });

    private static Task<long> SizeAsync(BenchCluster cluster, CancellationToken cancellation) =>
        BenchSql.QueryAsync<long>(cluster.ConnectionString, "SELECT sum(pg_database_size(oid))::bigint FROM pg_database", cancellation);

    private static async Task RestoreAsync(BenchOptions options, string url, string folder, BenchReport report, CancellationToken cancellation)
    {
        ulong log;
        using (var archive = await ArchiveLocator.OpenAsync(url, null, null, cancellation))
        {
            log = await LogBehindBaseAsync(archive, cancellation);
        }

        options.Say("restoring a cluster from the archive");
        var clock = Stopwatch.StartNew();
        await using var restored = await BenchCluster.RestoreAsync(options, url, cancellation);
        await BenchSql.UntilDoneAsync(restored.ConnectionString, "SELECT count(*) FROM pgbench_branches", TimeSpan.FromMinutes(2), cancellation);
        double readable = clock.Elapsed.TotalSeconds;
        await restored.WholeAsync(cancellation);
        double whole = clock.Elapsed.TotalSeconds, megabytes = await SizeAsync(restored, cancellation) / 1e6;

        // What arrived is measured as it stands on the disk: pages are compressed there, and in the store.
        double arrived = (await restored.StatusAsync()).Processes.Where(p => p.Role == ProcessRoles.Storage).Sum(p => RepairBench.PagesIn(p.DataDir)) / 1e6;
        options.Say($"first query after {readable:0.0} s, all pages copied after {whole:0.0} s");
        double copied = await TransferProbe.CopyAsync(folder, (long)(arrived * 1e6), (await restored.StatusAsync()).Processes.First(p => p.Role == ProcessRoles.Storage).DataDir, cancellation);
        report.Add("restore until it answers", "s", readable, label: "restore, time to the first query");
        report.Add("restore until all pages are there", "s", whole, label: "restore, time until all pages are copied");
        report.Add("pages restored, all copies together", "MB/s", arrived / whole, copied, "the archive's objects copied to this disk, durably",
            label: "restore throughput, all copies");
        report.Notes.Add(
            $"The restored databases have {megabytes:0} MB and take {arrived:0} MB on disk in {Plural.Of(options.Copies, "copy", "copies")}; {log / 1e6:0} MB of WAL after the base backup were applied before the first query. MB are 10^6 bytes; the time includes the start of all processes.");
    }

    private static async Task<IReadOnlyList<(LogObject Piece, DateTimeOffset Written, long Length)>> PiecesAsync(ArchiveLocator archive, CancellationToken cancellation) =>
        await archive.AskAsync(async a =>
        {
            var pieces = new List<(LogObject, DateTimeOffset, long)>();
            await foreach (var found in a.ListAsync(LogObject.Folder(0), cancellation))
            {
                if (LogObject.TryParse(found.Name, out var piece))
                {
                    pieces.Add((piece, found.Written, found.Length));
                }
            }

            return pieces;
        });
}
