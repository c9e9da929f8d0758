using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Redoubt.Archive;
using Redoubt.Control.Restores;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>A group in an archive: a base, and the log behind it up to a moment.</summary>
internal sealed class ArchivedPages(VolumeArchive archive, int group, ArchivePoint point) : IVolumePages
{
    /// <summary>Packs that are read ahead, so that the store, the checking and the disk work at the same time.</summary>
    private const int Ahead = 3;
    private readonly Downloads<PagePack> _packs = new();
    private readonly Downloads<PagePack> _changes = new();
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
        for (int i = 0; i < manifest.Rows.Count; i++)
        {
            var rows = await archive.ReadPartAsync(group, manifest.Rows[i], cancellation).ConfigureAwait(false);
            (chunk.Rows, chunk.Crc32C, chunk.Last) = (UnsafeByteOperations.UnsafeWrap(rows), Crc32C.Compute(rows.Span), i == manifest.Rows.Count - 1);
            yield return chunk;
            chunk = new BaseChunk();
        }
    }

    public async Task<ReadOnlyMemory<byte>[]> PagesAsync(ReadOnlyMemory<byte> keys, CancellationToken cancellation)
    {
        var pages = new ReadOnlyMemory<byte>[keys.Length / PageKey.EncodedLength];
        var manifest = await ManifestAsync(cancellation).ConfigureAwait(false);
        var byPart = Enumerable.Range(0, pages.Length).GroupBy(i => IndexOf(manifest.Parts, KeyAt(i))).Where(wanted => wanted.Key >= 0);
        await Task.WhenAll(byPart.Select(wanted => TakeAsync(manifest.Parts[wanted.Key], wanted))).ConfigureAwait(false);
        return pages;

        ReadOnlySpan<byte> KeyAt(int i) => keys.Span.Slice(i * PageKey.EncodedLength, PageKey.EncodedLength);

        async Task TakeAsync(PagePart part, IEnumerable<int> wanted)
        {
            var pack = await _packs.GetAsync(part.Id, () => ReadAsync(manifest, part, CancellationToken.None), cancellation).ConfigureAwait(false);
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
        int next = after.Length == 0 ? 0 : Math.Max(0, IndexOf(manifest.Parts, after.Span));
        var coming = new Queue<Task<PagePack>>();
        var spare = new Stack<byte[]>();
        for (int done = next; done < manifest.Parts.Count; done++)
        {
            for (; next < manifest.Parts.Count && coming.Count <= Ahead; next++)
            {
                var part = manifest.Parts[next];
                byte[] free = spare.TryPop(out byte[]? used) ? used : GC.AllocateUninitializedArray<byte>(PagePack.MostBytes);
                coming.Enqueue(ReadAsync(manifest, part, cancellation, free));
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
    private static int IndexOf(IReadOnlyList<PagePart> parts, ReadOnlySpan<byte> key)
    {
        string wanted = Convert.ToHexStringLower(key);
        int low = 0, high = parts.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = string.CompareOrdinal(parts[middle].First, wanted) <= 0 ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }

    /// <summary>Pages of a part, as the base has them.</summary>
    private async Task<PagePack> ReadAsync(BaseManifest manifest, PagePart part, CancellationToken cancellation, byte[]? spare = null)
    {
        var pack = PagePack.Parse(await archive.ReadPartAsync(group, part.Id, cancellation, spare).ConfigureAwait(false));
        foreach (var changes in manifest.Changes.Where(c => c.At > part.At))
        {
            int last = IndexOf(changes.Parts, pack.KeyAt(pack.Count - 1));
            for (int i = Math.Max(0, IndexOf(changes.Parts, pack.KeyAt(0))); i <= last; i++)
            {
                string id = changes.Parts[i].Id;
                pack.Take(await _changes.GetAsync(id, async () => PagePack.Parse(await archive.ReadPartAsync(group, id, CancellationToken.None).ConfigureAwait(false)), cancellation).ConfigureAwait(false));
            }
        }

        return pack;
    }

    private Task<BaseManifest> ManifestAsync(CancellationToken cancellation) =>
        _manifest.GetAsync("", () => archive.ReadBaseAsync(point.Base, group, CancellationToken.None), cancellation);
}
