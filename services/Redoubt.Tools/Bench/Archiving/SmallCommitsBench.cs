using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>A restore from a store with latency, with one log object for each of many small commits after the base backup.</summary>
internal sealed class SmallCommitsBench(BenchRun run, int commits, TimeSpan latency) : Measurement(run)
{
    public async Task RunAsync()
    {
        await using var store = new DelayedS3(latency);
        Say($"archiving {commits} commits");
        var archive = await CommitAsync(store);
        var start = (await new RestorePlanner(archive).EndAsync(Cancellation)).Base;
        await CutAtCommitsAsync(archive, start);
        await RestoreAsync("unmerged");

        var merger = new LogMerger(archive, 0, start.GroupEnd, TimeProvider.System) { Grace = TimeSpan.Zero };
        for (bool hasMore = true; hasMore;)
        {
            hasMore = (await merger.MergeAsync(Cancellation)).HasMore;
            while (merger.IsDeletionDue)
            {
                await merger.DeleteReplacedAsync(Cancellation);
            }
        }

        await RestoreAsync("merged");

        async Task RestoreAsync(string how)
        {
            var estimate = await RestoreEstimate.MeasureAsync(archive, start, TimeProvider.System, Cancellation);
            estimate = estimate with { Latency = latency, LocalCopies = Options.Copies };
            Say($"restoring from {estimate.Objects} WAL objects, {how}");
            var clock = Stopwatch.StartNew();
            await using var restored = await BenchCluster.RestoreAsync(Options, store.UrlFor(how), Cancellation);
            long rows = await QueryAsync<long>(restored, "SELECT count(*) FROM commits");
            double seconds = clock.Elapsed.TotalSeconds;
            Require(rows == commits, $"The restored cluster has {rows} of {commits} commits");
            Report.Add($"restore after {commits} small commits, {how}", "s", seconds, estimate.Seconds, "estimate in the status");
            Report.Notes.Add($"{how}: {estimate.Objects} WAL objects after the base backup, {store.RequestsOf(how)} requests of "
                + $"{latency.TotalMilliseconds:0} ms each by {Plural.Of(Options.Copies, "copy", "copies")}.");
        }
    }

    private async Task<VolumeArchive> CommitAsync(DelayedS3 store)
    {
        await using var cluster = await StartRedoubtAsync(archive: store.UrlFor("source"));
        var archive = new VolumeArchive(store.Objects, new ObjectSeal(), cluster.Volume.ToString("D"));
        await ArchiveBench.CaughtUpAsync(archive, cluster, Cancellation);
        await ExecuteAsync(cluster, "CREATE TABLE commits (id int PRIMARY KEY, pad text)");
        await ExecuteAsync(
            cluster,
            $"""
            DO $$ BEGIN FOR i IN 1..{commits} LOOP
                PERFORM set_config('synchronous_commit', CASE WHEN i = {commits} THEN 'on' ELSE 'off' END, true);
                INSERT INTO commits VALUES (i, md5(i::text)); COMMIT;
            END LOOP; END $$
            """);
        await ArchiveBench.CaughtUpAsync(archive, cluster, Cancellation);
        return archive;
    }

    /// <summary>Rewrites group 0's WAL after a base backup as one object for each commit, as if the commits were a second apart.</summary>
    private async Task CutAtCommitsAsync(VolumeArchive archive, BaseManifest start)
    {
        var pieces = await LogReader.ReadAsync(archive, 0, start.GroupEnd, ulong.MaxValue, ReadAhead.Default, Cancellation)
            .ToListAsync(Cancellation);
        long time = start.Time;
        foreach (var (piece, frames) in pieces.Where(p => !p.Frames.IsEmpty))
        {
            await archive.DeleteAsync(piece.Name, Cancellation);
            foreach (var (part, contents) in Cut(piece, frames, time))
            {
                await archive.PutLogAsync(part, contents, Cancellation);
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
