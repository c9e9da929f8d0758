using Redoubt.Archive.Bases;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>Reads all that restoring needs, and checks it: every object of every base, and the log from the oldest on, entry by entry without a gap.</summary>
/// <param name="archive">Of the volume.</param>
/// <param name="progress">Gets objects read and objects in all, as far as they are known.</param>
public sealed class ArchiveCheck(VolumeArchive archive, Action<long, long> progress)
{
    /// <summary>After so many objects in turn that the store does not give it is taken to be away.</summary>
    private const int MostRefused = 3;
    private const int UsualPartBytes = 2 << 20;
    private readonly HashSet<string> _checked = [];
    private int _refused;
    private long _done;
    private long _total;

    /// <summary>What was found.</summary>
    /// <param name="Volume">Volume id.</param>
    /// <param name="Bases">Whole bases.</param>
    /// <param name="From">The first moment that can be restored.</param>
    /// <param name="To">The last one.</param>
    /// <param name="Time">When the newest transaction in it ended.</param>
    /// <param name="Objects">Objects read.</param>
    /// <param name="Bytes">Bytes in them, uncompressed.</param>
    /// <param name="Problems">What cannot be restored, and why; none: all can.</param>
    public sealed record Report(string Volume, int Bases, Lsn From, Lsn To, DateTimeOffset Time, long Objects, long Bytes, IReadOnlyList<string> Problems)
    {
        /// <summary>What a user should know of older points in time, and nothing can fix.</summary>
        public IReadOnlyList<string> Warnings { get; init; } = [];

        /// <summary>Whether the newest base backup is confirmed in all groups.</summary>
        public bool IsConfirmed { get; init; }
    }

    /// <summary>Another volume has taken this one's place, so it gets no further base backup.</summary>
    public bool IsReplaced { get; init; }

    /// <exception cref="ArchiveException">There is no whole base.</exception>
    /// <exception cref="ObjectStoreException">The store is away.</exception>
    public async Task<Report> RunAsync(CancellationToken cancellation)
    {
        var planner = new RestorePlanner(archive);
        var bases = await planner.CompleteBasesAsync(cancellation).ConfigureAwait(false);
        if (bases.Count == 0)
        {
            throw new ArchiveException($"the archive of volume {archive.Volume} has no complete base backup yet: nothing can be restored");
        }

        var problems = new List<string>();
        var trust = new ArchiveTrust(archive, new ArchiveAudit(archive));
        var mixed = new SortedSet<ulong>();
        long bytes = 0, time = 0;
        int groups = 1;
        bool isConfirmed = true;
        var reached = new Dictionary<int, (ulong End, ulong At)>();
        foreach (ulong at in bases)
        {
            for (int group = 0; group < groups; group++)
            {
                try
                {
                    var manifest = await archive.ReadBaseAsync(at, group, cancellation).ConfigureAwait(false);
                    groups = manifest.Groups;
                    if (await trust.MayBeMixedAsync(manifest, cancellation).ConfigureAwait(false))
                    {
                        mixed.Add(at);
                    }

                    isConfirmed &= at != bases[^1] || manifest.IsConfirmed;
                    var wanted = await UncheckedAsync(manifest, problems, cancellation).ConfigureAwait(false);
                    _total += wanted.Length;
                    var parts = ReadAhead.Default.ReadAsync(
                        wanted.ToAsyncEnumerable(), _ => UsualPartBytes, (id, token) => archive.ReadPartAsync(manifest.Group, id, token), cancellation);
                    await foreach (var (_, part) in parts.ConfigureAwait(false))
                    {
                        bytes += await TryAsync(() => part, $"base backup {new Lsn(at)}", problems).ConfigureAwait(false);
                    }

                    // Behind the first base; behind a later one only when the log did not get so far.
                    if (manifest.GroupEnd > reached.GetValueOrDefault(group).End || at == bases[0])
                    {
                        var log = await CheckLogAsync(manifest, problems, cancellation).ConfigureAwait(false);
                        reached[group] = (log.End, log.At);
                        (time, bytes) = (Math.Max(time, log.Time), bytes + log.Bytes);
                    }
                }
                catch (ArchiveException e)
                {
                    problems.Add($"base backup {new Lsn(at)}: {e.Message}");
                    isConfirmed &= at != bases[^1];
                }
            }
        }

        var warnings = new List<string>();
        if (mixed.Contains(bases[^1]) && !IsReplaced)
        {
            problems.Add(
                $"{ArchiveTrust.Describe(mixed.Min, mixed.Max)}; run the cluster with this release, which writes a full base backup");
        }
        else if (mixed.Count > 0)
        {
            string remedy = bases.Find(at => at > mixed.Max) is > 0 and var next
                ? $"; points in time from {new Lsn(next)} on are not affected"
                : "";
            warnings.Add(ArchiveTrust.Describe(mixed.Min, mixed.Max) + remedy);
        }

        return new Report(archive.Volume, bases.Count, new Lsn(bases[0]), new Lsn(reached.Values.Select(r => r.At).DefaultIfEmpty().Min()), TransactionTime.ToMoment(time), _done, bytes, problems)
        {
            Warnings = warnings,
            IsConfirmed = isConfirmed,
        };
    }

    /// <summary>Checks the sections that no earlier base backup has, and returns the other such objects.</summary>
    private async Task<string[]> UncheckedAsync(BaseManifest manifest, List<string> problems, CancellationToken cancellation)
    {
        bool IsNew(string id) => _checked.Add($"{manifest.Group}/{id}");
        var ids = manifest.Listed().ToList();
        await foreach (var (_, read) in manifest.SectionsAsync(IsNew, cancellation).ConfigureAwait(false))
        {
            _total++;
            await TryAsync(AddAsync, $"base backup {new Lsn(manifest.At)}", problems).ConfigureAwait(false);

            async Task<ReadOnlyMemory<byte>> AddAsync()
            {
                ids.AddRange((await read.ConfigureAwait(false)).Select(part => part.Id));
                return default;
            }
        }

        return [.. ids.Where(IsNew)];
    }

    private async Task<(ulong End, ulong At, long Time, long Bytes)> CheckLogAsync(BaseManifest start, List<string> problems, CancellationToken cancellation)
    {
        var pieces = new List<ListedLog>();
        var (at, time, bytes, last) = (start.At, start.Time, 0L, start.GroupEnd);
        try
        {
            await foreach (var piece in LogChain.ListAsync(archive, start.Group, start.GroupEnd, cancellation).ConfigureAwait(false))
            {
                pieces.Add(piece);
                _total++;
            }
        }
        catch (ArchiveException e)
        {
            problems.Add(e.Message);
        }

        var reads = ReadAhead.Default.ReadAsync(pieces.ToAsyncEnumerable(), p => p.Bytes, (p, token) => archive.ReadLogAsync(p.Piece, token), cancellation);
        await foreach (var ((piece, _), reading) in reads.ConfigureAwait(false))
        {
            long read = await TryAsync(
                async () =>
                {
                    var frames = await reading.ConfigureAwait(false);
                    last = Follow(frames, last, piece);
                    return frames;
                },
                $"WAL of group {start.Group} from {new Lsn(piece.From)} to {new Lsn(piece.To)}",
                problems).ConfigureAwait(false);
            bytes += read;
            (at, time) = (Math.Max(at, piece.At), Math.Max(time, piece.Time));
        }

        return (pieces.Count == 0 ? start.GroupEnd : pieces[^1].Piece.To, at, time, bytes);
    }

    private static ulong Follow(ReadOnlyMemory<byte> frames, ulong last, LogObject piece)
    {
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.End.Value > last)
                {
                    last = entry.PrevEnd.Value == last ? entry.End.Value : throw new ArchiveException($"an entry follows {entry.PrevEnd}, the WAL reaches {new Lsn(last)}");
                }
            }
        }

        return last >= piece.To ? last : throw new ArchiveException($"it ends at {new Lsn(last)}");
    }

    private async Task<long> TryAsync(Func<Task<ReadOnlyMemory<byte>>> read, string what, List<string> problems)
    {
        long length = 0;
        try
        {
            length = (await read().ConfigureAwait(false)).Length;
            _refused = 0;
        }
        catch (Exception e) when (e is ArchiveException or LogFrameException)
        {
            problems.Add($"{what}: {e.Message}");
        }
        catch (ObjectStoreException e) when (++_refused < MostRefused)
        {
            problems.Add($"{what}: {e.Message}");
        }

        progress(++_done, _total);
        return length;
    }
}
