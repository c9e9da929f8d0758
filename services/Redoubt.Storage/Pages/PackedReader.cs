using Redoubt.Protocol;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Makes the pages of a packed reply (<see cref="PageStream.Packed"/>). Keeps its buffers; one at a time per instance.</summary>
/// <param name="longChain">A page with more changes than this is marked as hot.</param>
internal sealed class PackedReader(PgVersion version, PageHeat heat, int longChain)
{
    /// <summary>After so many pages with many old versions, the rest of a request is read page by page.</summary>
    private const int MostDetours = 4;

    /// <summary>LZ4 skips ahead sooner where it finds no match, so a page that does not compress costs little.</summary>
    private const int Acceleration = 4;

    private readonly PageReader _reader = new(version);
    private readonly byte[] _page = new byte[PageRedo.PageSize];

    /// <summary>Pages of the last <see cref="Read"/> that came from <see cref="HotPages"/>.</summary>
    public int Hits { get; private set; }

    /// <summary>Reads pages. Consecutive ones are a scan's: they take one pass of the iterator, and are not kept.</summary>
    /// <param name="at">Which store, at which read point.</param>
    /// <param name="hot">Null when no page is kept in memory.</param>
    /// <param name="reply">Gets them: <see cref="PageStream.MostPackedBytes"/> for each.</param>
    /// <param name="misses">If it has any afterwards, the reply is void.</param>
    /// <exception cref="StoreCorruptException">A page cannot be made.</exception>
    public int Read(in HotPages.View at, HotPages? hot, ReadOnlySpan<PageKey> keys, Span<byte> reply, ref BaseMisses misses)
    {
        PageView? rows = null;
        int length = 0, detours = 0;
        bool isAtPage = false;
        Hits = 0;
        try
        {
            for (int i = 0; i < keys.Length; i++)
            {
                var key = keys[i];
                bool follows = i > 0 && IsNext(keys[i - 1], key);
                bool isScan = follows || (i + 1 < keys.Length && IsNext(key, keys[i + 1]));
                var packed = reply.Slice(length + PageStream.PackedPrefixLength, PackedPage.MostBytes);

                // The cache is not used for a partition that was given up, because changes to its pages no longer invalidate it.
                int size = isScan || !at.Store.Held.Now.Holds(key) ? 0 : hot?.TryGet(at, key, packed) ?? 0;
                if (size > 0)
                {
                    Hits++;
                }
                else
                {
                    rows ??= new PageView(at.Store, fetched: misses.Fetched);
                    bool readsOn = isScan && detours < MostDetours;
                    isAtPage = readsOn && _reader.TryReadOn(rows.Value, key, at.ReadPoint, isAtPage && follows, _page);
                    detours += readsOn && !isAtPage ? 1 : 0;
                    bool isMade = isAtPage ? _reader.HasRows : misses.Note(key, _reader.Find(rows.Value, key, at.ReadPoint, _page));
                    size = isMade ? Pack(key, packed) : 0;
                    if (!isScan && size > 0)
                    {
                        hot?.Add(at, key, _reader.VersionLsn, packed[..size]);
                    }
                }

                length += PageStream.WritePackedPrefix(reply[length..], size);
            }
        }
        finally
        {
            rows?.Dispose();
        }

        return length;
    }

    private static bool IsNext(in PageKey key, in PageKey next) => next.Block != 0 && next == key with { Block = key.Block + 1 };

    private int Pack(in PageKey key, Span<byte> packed)
    {
        if (_reader.ChainLength > longChain)
        {
            heat.Mark(key);
        }

        var stored = _reader.StoredPacked.Span;
        if (stored.IsEmpty
            && RocksNative.LZ4_compress_fast(_page, packed, _page.Length, packed.Length - 1, Acceleration) is > 0 and int size)
        {
            return size;
        }

        stored = stored.IsEmpty ? _page : stored;
        stored.CopyTo(packed);
        return stored.Length;
    }
}
