using Redoubt.Archive;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Volume;
using Redoubt.Control.Peers;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Follow;

/// <summary>Proves that an archive continues an opened volume's WAL. Equal LSNs are no proof: two primaries use the same ones.</summary>
internal sealed class SharedHistory(TermState terms, OpenedVolume volume, IReadOnlyList<GrpcSegment> segments)
{
    private static readonly TimeSpan EntryTimeout = TimeSpan.FromSeconds(2), CountTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Decides from the record of the peer's term alone, without reading the store.</summary>
    /// <exception cref="DivergedException">The peer was promoted before the volume's end, or may have vacuumed for no slot.</exception>
    public async Task RequireBeforeForkAsync(BootstrapData data, string own, CancellationToken stop)
    {
        bool keptSlots = terms.Stored?.Demotes(own) != true && data.Files.Exists(file => KeptFile.SlotOf(file.Path) is not null);
        if (terms.Awaited() is { } term && Lsn.Parse(term.Lsn!).Value is var fork && (volume.End.Vdl > fork || (term.Forced && keptSlots)))
        {
            throw new DivergedException(IsNext(term) ? await CountCommitsAsync(fork, stop).ConfigureAwait(false) : null);
        }
    }

    /// <summary>Compares the last entry of each group with the archive's, once the archive has later ones.</summary>
    /// <exception cref="DivergedException">An entry differs, or terms were missed and nothing can be compared.</exception>
    public async Task RequireSameEndAsync(VolumeArchive archive, CancellationToken stop)
    {
        bool isProven = false;
        foreach (var (group, end) in volume.End.GroupEnds.Index())
        {
            if (await StoredEntryAsync(group, end, stop).ConfigureAwait(false) is { } stored
                && await ArchivedEntryAsync(archive, group, end, stop).ConfigureAwait(false) is { } archived)
            {
                if (!stored.AsSpan().SequenceEqual(archived))
                {
                    throw new DivergedException(null);
                }

                isProven |= end == volume.End.Vdl;
            }
        }

        if (!isProven && terms.Awaited() is { } term && !IsNext(term))
        {
            throw new DivergedException(null);
        }
    }

    private static async Task<byte[]?> ArchivedEntryAsync(VolumeArchive archive, int group, ulong end, CancellationToken stop)
    {
        byte[]? body = null;
        await foreach (var piece in archive.LogAsync(group, end, stop).Take(1).Where(piece => piece.From < end).ConfigureAwait(false))
        {
            var frames = await archive.ReadLogAsync(piece, stop).ConfigureAwait(false);
            LogFrame.ReadAll(frames.Span, (in entry) => body = entry.End.Value == end ? entry.Body.ToArray() : body);
        }

        return body;
    }

    private bool IsNext(TermRecord term) => term.Term <= (terms.Stored?.Term ?? TermRecord.First) + 1;

    /// <summary>Null for a volume that was just restored, or that has freed its WAL.</summary>
    private async Task<byte[]?> StoredEntryAsync(int group, ulong end, CancellationToken stop)
    {
        byte[]? body = null;
        foreach (var segment in segments.Where(segment => segment.Group == group && body is null && end > 0))
        {
            await FetchAsync(segment, end, EntryTimeout, Take, stop).ConfigureAwait(false);
        }

        return body;

        void Take(in LogEntry entry) => body = entry.End.Value == end ? entry.Body.ToArray() : body;
    }

    /// <summary>Counts the commits after the fork. Group 0 has the ends of all transactions.</summary>
    private async Task<long?> CountCommitsAsync(ulong fork, CancellationToken stop)
    {
        foreach (var segment in segments.Where(segment => segment.Group == 0))
        {
            var records = new RecordAssembler();
            long commits = 0;
            ulong reached = fork;
            await FetchAsync(segment, fork, CountTimeout, Take, stop).ConfigureAwait(false);
            if (reached >= volume.End.GroupEnds[0])
            {
                return commits;
            }

            void Take(in LogEntry entry)
            {
                if (entry.End.Value > reached && entry.PrevEnd.Value <= reached)
                {
                    reached = entry.End.Value;
                    commits += records.TryTake(entry, out var record) && record.CommitTime is not null ? 1 : 0;
                }
            }
        }

        return null;
    }

    /// <summary>The entries that end at or after an LSN.</summary>
    private async Task FetchAsync(GrpcSegment segment, ulong from, TimeSpan timeout, LogEntryAction each, CancellationToken stop)
    {
        using var limit = stop.WithTimeout(timeout);
        try
        {
            var positions = segment.FetchPositionsAsync(volume.Epoch, from, from + 1, limit.Token);
            await foreach (var first in positions.Take(1).ConfigureAwait(false))
            {
                await segment.FetchAsync(volume.Epoch, first.PrevEnd, to: 0, each, limit.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is SegmentUnavailableException or StaleEpochException or OperationCanceledException)
        {
            // The caller sees what it lacks, and asks another copy.
            stop.ThrowIfCancellationRequested();
        }
    }
}
