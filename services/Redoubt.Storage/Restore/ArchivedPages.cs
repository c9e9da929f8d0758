using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Redoubt.Archive;
using Redoubt.Archive.Bases;
using Redoubt.Control.Restores;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>A group in an archive: a base, and the log behind it up to a moment.</summary>
internal sealed class ArchivedPages(VolumeArchive archive, int group, ArchivePoint point, TimeProvider? time = null) : IVolumePages
{
    /// <summary>Packs that are read ahead, so that the store, the checking and the disk work at the same time.</summary>
    private const int Ahead = 7;
    private static readonly ReadAhead RowsAhead = new(16, long.MaxValue);
    private readonly Downloads<PagePack> _packs = new(3 * PackScans.MostAhead, time);
    private readonly Downloads<PagePack> _changes = new(time: time);
    private readonly PackScans _scans = new();
    private readonly Downloads<BaseManifest> _manifest = new();

    public ulong LogEnd => point.At;

    public bool ArePacked => true;

    public async IAsyncEnumerable<BaseChunk> BaseAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var manifest = await ManifestAsync(cancellation).ConfigureAwait(false);
        var chunk = new BaseChunk
        {
            Pin = new Pin { At = manifest.At, GroupEnd = manifest.GroupEnd, RecordStart = manifest.RecordStart },
            PgVersion = (uint)manifest.PgVersion,
            Copies = (uint)manifest.Copies,
            Groups = (uint)manifest.Groups,
            Pages = (ulong)manifest.Pages,
        };
        await foreach (var rows in RowsAsync(manifest, manifest.Rows, chunk, cancellation).ConfigureAwait(false))
        {
            yield return rows;
        }
    }

    public async IAsyncEnumerable<BaseChunk> FreeSpaceAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var manifest = await ManifestAsync(cancellation).ConfigureAwait(false);
        await foreach (var rows in RowsAsync(manifest, manifest.FreeSpace, new BaseChunk(), cancellation).ConfigureAwait(false))
        {
            yield return rows;
        }
    }

    public async Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation)
    {
        var pages = new ReadOnlyMemory<byte>[keys.Length / PageKey.EncodedLength];
        var manifest = await ManifestAsync(cancellation).ConfigureAwait(false);
        int[] parts = await Task.WhenAll(Enumerable.Range(0, pages.Length).Select(i => IndexOfAsync(manifest, KeyAt(i), cancellation)))
            .ConfigureAwait(false);
        var byPart = Enumerable.Range(0, pages.Length).GroupBy(i => parts[i]).Where(wanted => wanted.Key >= 0);
        await Task.WhenAll(byPart.Select(wanted => TakeAsync(wanted.Key, wanted))).ConfigureAwait(false);
        return pages;

        ReadOnlySpan<byte> KeyAt(int i) => keys.Span.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength);

        Task<PagePack> PackAsync(int part, CancellationToken leave) =>
            _packs.GetAsync(FormattableString.Invariant($"{part}"), () => ReadAsync(manifest, part, CancellationToken.None), leave);

        async Task TakeAsync(int part, IEnumerable<int> wanted)
        {
            var coming = PackAsync(part, cancellation);
            foreach (int ahead in _scans.Note(part).Where(ahead => ahead < manifest.Parts.Count))
            {
                // A failure is left to the read that needs the pack.
                _ = PackAsync(ahead, CancellationToken.None);
            }

            var pack = await coming.ConfigureAwait(false);
            foreach (int i in wanted)
            {
                // A copy, or the page would keep its whole pack in memory.
                pages[i] = pack.IndexOf(KeyAt(i)) is >= 0 and int at ? pack.Pages.Span[at].ToArray() : default;
            }
        }
    }

    public async IAsyncEnumerable<PageImages> AllAsync(ReadOnlyMemory<byte> after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var manifest = await ManifestAsync(cancellation).ConfigureAwait(false);
        int next = after.Length == 0 ? 0 : Math.Max(0, await IndexOfAsync(manifest, after.Span, cancellation).ConfigureAwait(false));
        var coming = new Queue<Task<PagePack>>();
        var spare = new Stack<byte[]>();
        for (int done = next; done < manifest.Parts.Count; done++)
        {
            for (; next < manifest.Parts.Count && coming.Count <= Ahead; next++)
            {
                byte[] free = spare.TryPop(out byte[]? used) ? used : GC.AllocateUninitializedArray<byte>(PagePack.MostBytes);
                coming.Enqueue(ReadAsync(manifest, next, cancellation, free));
            }

            var pack = await coming.Dequeue().ConfigureAwait(false);
            int skip = 0;
            while (after.Length > 0 && skip < pack.Count && pack.KeyAt(skip).SequenceCompareTo(after.Span) <= 0)
            {
                skip++;
            }

            yield return new PageImages(pack.Keys[(skip * PageKey.EncodedLength)..], pack.Pages[skip..], done == manifest.Parts.Count - 1);
            if (MemoryMarshal.TryGetArray(pack.Keys, out var array))
            {
                spare.Push(array.Array!);
            }
        }

        if (manifest.Parts.Count == 0)
        {
            yield return new PageImages(default, default, true);
        }
    }

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> LogAsync(ulong from, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var manifest = await ManifestAsync(cancellation).ConfigureAwait(false);
        if (point.At <= manifest.At)
        {
            yield break;
        }

        bool isWhole = false;
        var pieces = LogReader.ReadAsync(archive, group, Math.Max(from, manifest.GroupEnd), point.At, ReadAhead.Default, cancellation);
        await foreach (var (piece, frames) in pieces.ConfigureAwait(false))
        {
            isWhole = piece.At >= point.At;
            foreach (var frame in LogFrames.Split(frames))
            {
                yield return frame;
            }
        }

        if (!isWhole)
        {
            throw new ArchiveException($"the WAL of group {group} ends before {new Lsn(point.At)}");
        }
    }

    /// <summary>The part in which a key is, if it is in any; -1: it is before all of them.</summary>
    private static Task<int> IndexOfAsync(BaseManifest manifest, ReadOnlySpan<byte> key, CancellationToken cancellation) =>
        PartList.Of(manifest.Parts).IndexOfAsync(Convert.ToHexStringLower(key), cancellation).AsTask();

    private async IAsyncEnumerable<BaseChunk> RowsAsync(
        BaseManifest manifest, IReadOnlyList<string> ids, BaseChunk chunk, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var reads = RowsAhead.ReadAsync(
            AsyncEnumerable.Range(0, ids.Count), _ => 0, (i, token) => archive.ReadPartAsync(group, ids[i], token), cancellation);
        await foreach (var (i, read) in reads.ConfigureAwait(false))
        {
            var rows = await read.ConfigureAwait(false);
            rows = manifest.IsSplit ? ArchivedRows.Decode(rows.Span, manifest.At) : rows;
            (chunk.Rows, chunk.Crc32C, chunk.Last) = (UnsafeByteOperations.UnsafeWrap(rows), Crc32C.Compute(rows.Span), i == ids.Count - 1);
            yield return chunk;
            chunk = new BaseChunk();
        }
    }

    /// <summary>Pages of a part, as the base has them. Its pack and those of its changed pages come in one round trip.</summary>
    private async Task<PagePack> ReadAsync(BaseManifest manifest, int index, CancellationToken cancellation, byte[]? spare = null)
    {
        var parts = PartList.Of(manifest.Parts);
        var part = await parts.AtAsync(index, cancellation).ConfigureAwait(false);
        string? end = index + 1 < parts.Count ? (await parts.AtAsync(index + 1, cancellation).ConfigureAwait(false)).First : null;
        var sets = await Task.WhenAll(manifest.Changes
            .Where(changes => changes.At > part.At)
            .Select(changes => PartList.Of(changes.Parts).BetweenAsync(part.First, end, cancellation).AsTask())).ConfigureAwait(false);
        var packs = await Task.WhenAll(sets
            .SelectMany(set => set)
            .Select(changed => _changes.GetAsync(changed.Id, () => DownloadAsync(changed.Id, null, CancellationToken.None), cancellation))
            .Prepend(DownloadAsync(part.Id, spare, cancellation))).ConfigureAwait(false);
        Array.ForEach(packs[1..], packs[0].Take);
        return packs[0];
    }

    private async Task<PagePack> DownloadAsync(string id, byte[]? spare, CancellationToken cancellation) =>
        PagePack.Parse(await archive.ReadPartAsync(group, id, cancellation, spare).ConfigureAwait(false));

    private Task<BaseManifest> ManifestAsync(CancellationToken cancellation) =>
        _manifest.GetAsync("", () => archive.ReadBaseAsync(point.Base, group, CancellationToken.None), cancellation);
}
