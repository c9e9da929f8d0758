using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Local;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>A restore from a store with latency, with one log object for each of many small commits after the base backup.</summary>
internal static class SmallCommitsBench
{
    public static async Task RunAsync(BenchOptions options, ArchiveBenchOptions own, BenchReport report, CancellationToken cancellation)
    {
        await using var store = new DelayedS3(own.Latency);
        options.Say($"archiving {own.Objects} commits");
        var archive = await CommitAsync(options, store, own.Objects, cancellation);
        var start = (await new RestorePlanner(archive).EndAsync(cancellation)).Base;
        await CutAtCommitsAsync(archive, start, cancellation);
        await RestoreAsync("unmerged");

        var merger = new LogMerger(archive, 0, start.GroupEnd, TimeProvider.System) { Grace = TimeSpan.Zero };
        for (bool hasMore = true; hasMore;)
        {
            hasMore = (await merger.MergeAsync(cancellation)).HasMore;
            while (merger.IsDeletionDue)
            {
                await merger.DeleteReplacedAsync(cancellation);
            }
        }

        await RestoreAsync("merged");

        async Task RestoreAsync(string how)
        {
            var estimate = await RestoreEstimate.MeasureAsync(archive, start, TimeProvider.System, cancellation);
            estimate = estimate with { Latency = own.Latency, LocalCopies = options.Copies };
            options.Say($"restoring from {estimate.Objects} WAL objects, {how}");
            var clock = Stopwatch.StartNew();
            await using var restored = await BenchCluster.RestoreAsync(options, store.UrlFor(how), cancellation);
            long rows = await BenchSql.QueryAsync<long>(restored.ConnectionString, "SELECT count(*) FROM commits", cancellation);
            double seconds = clock.Elapsed.TotalSeconds;
            if (rows != own.Objects)
            {
                throw new CliException($"The restored cluster has {rows} of {own.Objects} commits; please report this as a bug.");
            }

            report.Add($"restore after {own.Objects} small commits, {how}", "s", seconds, estimate.Seconds, "estimate in the status");
            report.Notes.Add($"{how}: {estimate.Objects} WAL objects after the base backup, {store.RequestsOf(how)} requests of "
                + $"{own.Latency.TotalMilliseconds:0} ms each by {Plural.Of(options.Copies, "copy", "copies")}.");
        }
    }

    private static async Task<VolumeArchive> CommitAsync(BenchOptions options, DelayedS3 store, int commits, CancellationToken cancellation)
    {
        await using var cluster = await BenchCluster.StartAsync(options, cancellation, archive: store.UrlFor("source"));
        var archive = new VolumeArchive(store.Objects, new ObjectSeal(), cluster.Volume.ToString("D"));
        await ArchiveBench.CaughtUpAsync(archive, cluster, cancellation);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, "CREATE TABLE commits (id int PRIMARY KEY, pad text)", cancellation);
        await BenchSql.ExecuteAsync(
            cluster.ConnectionString,
            $"""
            DO $$ BEGIN FOR i IN 1..{commits} LOOP
                PERFORM set_config('synchronous_commit', CASE WHEN i = {commits} THEN 'on' ELSE 'off' END, true);
                INSERT INTO commits VALUES (i, md5(i::text)); COMMIT;
            END LOOP; END $$
            """,
            cancellation);
        await ArchiveBench.CaughtUpAsync(archive, cluster, cancellation);
        return archive;
    }

    /// <summary>Stores group 0's log after a base as a writer would have that met each commit in a second of its own.</summary>
    private static async Task CutAtCommitsAsync(VolumeArchive archive, BaseManifest start, CancellationToken cancellation)
    {
        var pieces = await LogReader.ReadAsync(archive, 0, start.GroupEnd, ulong.MaxValue, ReadAhead.Default, cancellation)
            .ToListAsync(cancellation);
        long time = start.Time;
        foreach (var (piece, frames) in pieces.Where(p => !p.Frames.IsEmpty))
        {
            await archive.DeleteAsync(piece.Name, cancellation);
            foreach (var (part, contents) in Cut(piece, frames, time))
            {
                await archive.PutLogAsync(part, contents, cancellation);
            }

            time = piece.Time;
        }
    }

    private static List<(LogObject Piece, byte[] Frames)> Cut(LogObject piece, ReadOnlyMemory<byte> frames, long time)
    {
        var parts = new List<(LogObject, byte[])>();
        var writer = new LogFrameWriter();
        using var pending = new MemoryStream();
        ulong from = piece.From;
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                writer.Begin(entry.Epoch, entry.PrevEnd);
                writer.Add(entry.Kind, entry.Start, entry.End, entry.GroupMask, entry.Body);
                pending.Write(writer.Finish().Span);
                if (entry.End.Value < piece.To && entry.Kind == LogEntryKind.WalRecord
                    && TransactionTime.TryRead(new WalRecord(entry.Start, entry.End, entry.Body), out long ended))
                {
                    time = Math.Max(time, ended);
                    parts.Add((new LogObject(0, from, entry.End.Value, entry.End.Value, time), pending.ToArray()));
                    pending.SetLength(0);
                    from = entry.End.Value;
                }
            }
        }

        parts.Add((piece with { From = from }, pending.ToArray()));
        return parts;
    }
}
