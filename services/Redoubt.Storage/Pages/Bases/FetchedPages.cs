using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>Holds the pages that one reader has fetched from a remote base, for its views.</summary>
internal sealed class FetchedPages
{
    private readonly Dictionary<PageKey, ReadOnlyMemory<byte>> _pages = [];
    private readonly List<PageKey> _listed = [];

    /// <summary>Creates an empty set for single pages, which come through <see cref="Add"/>.</summary>
    public FetchedPages()
    {
    }

    /// <summary>Copies a chunk of a scan, which has all pages of some partitions from a key up to its own last one.</summary>
    public FetchedPages(PageKey first, Partitions partitions, PageImages chunk)
    {
        for (int i = 0; i < chunk.Pages.Length; i++)
        {
            _listed.Add(PageKey.Read(chunk.Keys.Span[(i * PageKey.EncodedLength)..]));
            Add(_listed[i], chunk.Pages.Span[i].ToArray());
        }

        var end = _listed is [.., var last] ? KeyRange.Next(last) : first;
        Range = new KeyRange(first, chunk.IsLast ? KeyRange.All.End : end);
        Partitions = partitions;
    }

    /// <summary>In this range, a page of <see cref="Partitions"/> that is not here is absent. It is empty for single pages.</summary>
    public KeyRange Range { get; }

    public Partitions Partitions { get; } = Partitions.All;

    /// <summary>Adds a page in the encoding of <see cref="PackedPage"/>. An empty buffer means that the page does not exist.</summary>
    public void Add(in PageKey key, ReadOnlyMemory<byte> page) => _pages[key] = page;

    /// <summary>Returns false if nothing is known of the page. A page that is known not to exist comes back as an empty buffer.</summary>
    public bool TryGet(in PageKey key, out ReadOnlyMemory<byte> page) =>
        _pages.TryGetValue(key, out page) || (Range.Contains(key) && Partitions.Holds(key));

    /// <summary>The first page of <see cref="Range"/> at or after a key.</summary>
    public PageKey? FirstFrom(in PageKey key)
    {
        int found = _listed.BinarySearch(key), index = found < 0 ? ~found : found;
        return index < _listed.Count ? _listed[index] : null;
    }
}
