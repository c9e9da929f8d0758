using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>
/// Merges runs of small log objects of one group into larger ones, so that a restore needs few requests (docs/decisions/0123).
/// A merged object is what the writer would have stored had it waited: every release reads it. The small ones are deleted after a
/// grace period, once the merged one has been read back.
/// </summary>
/// <param name="from">The LSN at which merging begins.</param>
public sealed class LogMerger(VolumeArchive archive, int group, ulong from, TimeProvider time)
{
    public const int DefaultRunLength = 256;

    private const long SmallBytes = 1 << 20;
    private const long RunBytes = 4 << 20;

    /// <summary>A run that cannot grow any more is merged if it has at least <see cref="RunLength"/> divided by this.</summary>
    private const int ShortestRunDivisor = 16;
    private const int RunsInPass = 16;

    /// <summary>Bounds the deletion queue, in case the store refuses deletions.</summary>
    private const int MostWaiting = 1024;
    private readonly List<Replacement> _waiting = [];
    private ulong _from = from;

    /// <summary>Objects that are merged into one, at most <see cref="DefaultRunLength"/>.</summary>
    public int RunLength { get; init; } = DefaultRunLength;

    /// <summary>How long replaced objects stay, for readers that listed them before the merged one was stored.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Whether <see cref="DeleteReplacedAsync"/> has work.</summary>
    public bool IsDeletionDue => _waiting.Count > 0 && IsDue(_waiting[0]);

    /// <summary>Merges some complete runs. The newest object is left alone, because writers continue from it.</summary>
    /// <returns>Bytes stored, and whether more runs may be waiting.</returns>
    /// <exception cref="ArchiveException">An object is missing or damaged; the next call goes on behind its run.</exception>
    public async Task<(long Bytes, bool HasMore)> MergeAsync(CancellationToken cancellation)
    {
        int most = (RunsInPass * RunLength) + LogChain.Lookahead;
        var listed = await LogListing.ListAsync(archive, group, _from, cancellation).Take(most).ToListAsync(cancellation)
            .ConfigureAwait(false);
        bool hasMore = listed.Count == most;
        var kept = SetAsideCovered(listed);

        // Near the end of a listing that was cut short, the object that covers a piece may not be in it.
        ulong limit = listed.Count == 0 ? 0 : listed[hasMore ? ^LogChain.Lookahead : ^1].Piece.To;
        ulong began = _from;
        long stored = 0, bytes = 0;
        var run = new List<ListedLog>();
        foreach (var next in kept.SkipLast(1).Where(p => p.Piece.To > began && p.Piece.To <= limit))
        {
            bool isSmall = next.Bytes < SmallBytes;
            if (run.Count > 0 && (!isSmall || next.Piece.From != run[^1].Piece.To || next.Piece.At < run[^1].Piece.At))
            {
                await EndRunAsync(run.Count >= ShortestRun).ConfigureAwait(false);
            }

            if (!isSmall)
            {
                _from = Math.Max(_from, next.Piece.To);
                continue;
            }

            run.Add(next);
            bytes += next.Bytes;
            if (run.Count == RunLength || bytes >= RunBytes)
            {
                await EndRunAsync(isWorthIt: true).ConfigureAwait(false);
            }
        }

        if (hasMore && _from == began)
        {
            _from = limit;
        }

        return (stored, hasMore && _from > began);

        async Task EndRunAsync(bool isWorthIt)
        {
            try
            {
                if (isWorthIt)
                {
                    var merged = run[^1].Piece with { From = run[0].Piece.From, Time = run.Max(p => p.Piece.Time) };
                    stored += await StoreAsync(merged, run, cancellation).ConfigureAwait(false);
                    Replace(merged, listed);
                }
            }
            catch (ArchiveException)
            {
                _from = Math.Max(_from, run[^1].Piece.To);
                throw;
            }

            _from = Math.Max(_from, run[^1].Piece.To);
            run.Clear();
            bytes = 0;
        }
    }

    /// <summary>Deletes some of the objects whose grace period is over.</summary>
    /// <exception cref="ArchiveException">A merged object was damaged; what it was to replace stays.</exception>
    public async Task DeleteReplacedAsync(CancellationToken cancellation)
    {
        // A merged object may in turn be a piece of a later one. The later one waits until the earlier one's pieces are deleted.
        var due = _waiting.TakeWhile(IsDue).Take(RunsInPass).ToList();
        due = [.. due.Where((r, i) => !due.Take(i).Any(earlier => r.Merged.Covers(earlier.Merged)))];
        try
        {
            await Task.WhenAll(due.Select(r => DeleteAsync(r, cancellation))).ConfigureAwait(false);
        }
        finally
        {
            _waiting.RemoveAll(r => r.Pieces.Count == 0);
        }
    }

    private int ShortestRun => Math.Max(2, RunLength / ShortestRunDivisor);

    private bool IsDue(Replacement replacement) => time.GetElapsedTime(replacement.Seen) >= Grace;

    /// <summary>Queues what an earlier process has merged and not deleted, and the outdated positions of a group without new log.</summary>
    /// <returns>The objects that no other one covers.</returns>
    private List<ListedLog> SetAsideCovered(List<ListedLog> listed)
    {
        var kept = new List<(ListedLog Listed, int Covered)>();
        foreach (var next in listed)
        {
            if (kept.Count > 0 && kept[^1].Listed.Piece.Covers(next.Piece))
            {
                kept[^1] = (kept[^1].Listed, kept[^1].Covered + 1);
                continue;
            }

            int covered = 0;
            while (kept.Count > 0 && next.Piece.Covers(kept[^1].Listed.Piece))
            {
                covered += 1 + kept[^1].Covered;
                kept.RemoveAt(kept.Count - 1);
            }

            kept.Add((next, covered));
        }

        // The few objects that two writers have stored twice are left to retention.
        foreach (var (cover, _) in kept.Where(k => k.Covered >= ShortestRun))
        {
            Replace(cover.Piece, listed);
        }

        return [.. kept.Select(k => k.Listed)];
    }

    private async Task<long> StoreAsync(LogObject merged, List<ListedLog> run, CancellationToken cancellation)
    {
        using var frames = new MemoryStream();
        var reads = ReadAhead.Default.SharedBy(4).ReadAsync(
            run.Where(p => p.Piece.From < p.Piece.To).ToAsyncEnumerable(),
            p => p.Bytes,
            (p, token) => archive.TryReadLogAsync(p.Piece, token),
            cancellation);
        await foreach (var (small, read) in reads.ConfigureAwait(false))
        {
            frames.Write((await read.ConfigureAwait(false) ?? throw archive.Missing(small.Piece.Name)).Span);
        }

        var contents = frames.GetBuffer().AsMemory(0, (int)frames.Length);
        RequireWhole(merged, contents);
        return await archive.PutLogAsync(merged, contents, cancellation).ConfigureAwait(false);
    }

    private void Replace(LogObject merged, List<ListedLog> listed)
    {
        if (_waiting.Count < MostWaiting && !_waiting.Exists(r => r.Merged == merged))
        {
            var pieces = new Stack<ListedLog>(listed.Where(p => merged.Covers(p.Piece)));
            _waiting.Add(new Replacement(merged, pieces, time.GetTimestamp()));
        }
    }

    /// <remarks>
    /// The pieces are deleted one by one, from the last name to the first. Readers of release 33c64ee report a gap when a piece is listed
    /// without the one before it, even if a merged object follows.
    /// </remarks>
    private async Task DeleteAsync(Replacement replacement, CancellationToken cancellation)
    {
        var (merged, pieces, _) = replacement;
        try
        {
            if (await archive.TryReadLogAsync(merged, cancellation).ConfigureAwait(false) is not { } frames)
            {
                pieces.Clear();
                return;
            }

            RequireWhole(merged, frames);
        }
        catch (ArchiveException)
        {
            // The merged object is damaged. Readers prefer it to its pieces, so it is rebuilt. The pieces stay until the next check.
            var all = pieces.Reverse().ToList();
            pieces.Clear();
            ulong end = merged.From;
            await StoreAsync(merged, all.FindAll(p => p.Piece.From == end && (end = p.Piece.To) > p.Piece.From), cancellation)
                .ConfigureAwait(false);
            all.ForEach(pieces.Push);
            throw;
        }

        while (pieces.TryPeek(out var small))
        {
            await archive.DeleteAsync(small.Piece.Name, cancellation).ConfigureAwait(false);
            pieces.Pop();
        }
    }

    private static void RequireWhole(LogObject piece, ReadOnlyMemory<byte> frames)
    {
        ulong end = piece.From;
        try
        {
            foreach (var bytes in LogFrames.Split(frames))
            {
                var frame = LogFrame.Checked(bytes.Span);
                if (frame.PrevEnd.Value != end)
                {
                    throw new ArchiveException($"the WAL for {piece.Name} continues at {frame.PrevEnd} after {new Lsn(end)}");
                }

                end = frame.End.Value;
            }
        }
        catch (LogFrameException e)
        {
            throw new ArchiveException($"the WAL for {piece.Name} is damaged: {e.Message}");
        }

        if (end != piece.To)
        {
            throw new ArchiveException($"the WAL for {piece.Name} ends at {new Lsn(end)}");
        }
    }

    private sealed record Replacement(LogObject Merged, Stack<ListedLog> Pieces, long Seen);
}
