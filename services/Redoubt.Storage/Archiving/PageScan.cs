using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Scans a batch of relation pages in key order, bypassing the block cache. Each comes with the LSN of its version.</summary>
internal sealed class PageScan
{
    private const int MostPages = 128;

    /// <summary>Limits how long the store is held, as many keys may belong to pages that are newer than the pin.</summary>
    private const int MostLooked = 4096;
    private readonly List<PageKey> _keys = [];
    private readonly ulong _at;
    private readonly FetchedPages? _fetched;
    private byte[] _pages = [];
    private ulong[] _versions = [];

    /// <summary>Lists the first pages of a range that may exist at an LSN.</summary>
    public PageScan(
        PageStore store, ulong at, KeyRange range, Partitions partitions, Predicate<PageKey>? only = null, FetchedPages? fetched = null)
    {
        (_at, _fetched) = (at, fetched);
        using var view = new PageView(store, walk: true, fetched: fetched);
        view.Require(partitions);
        var next = view.FirstPage(range, at, out bool isOld);
        for (int looked = 0; next is { } key; next = view.FirstPage(range.Past(key), at, out isOld))
        {
            if (_keys.Count == MostPages || looked++ == MostLooked)
            {
                Rest = range with { First = key };
                break;
            }

            if (isOld && !key.IsSlru && partitions.Holds(key) && only?.Invoke(key) != false)
            {
                _keys.Add(key);
            }
        }
    }

    /// <summary>What is left of the range; null: nothing.</summary>
    public KeyRange? Rest { get; }

    /// <summary>Reconstructs the listed pages.</summary>
    /// <returns>The indexes of the pages whose rows are damaged, for <see cref="RepairAsync"/>.</returns>
    public List<int> Read(PageStore store, PgVersion version)
    {
        (_pages, _versions) = (GC.AllocateUninitializedArray<byte>(_keys.Count * PageRedo.PageSize), new ulong[_keys.Count]);
        var reader = new PageReader(version);
        var damaged = new List<int>();
        bool isAtNext = false;
        using var view = new PageView(store, scan: true, fetched: _fetched);
        for (int i = 0; i < _keys.Count; i++)
        {
            var key = _keys[i];
            try
            {
                isAtNext = reader.TryReadOn(view, key, _at, isAtNext && _keys[i - 1] == key with { Block = key.Block - 1 }, Page(i).Span);
                _versions[i] = (isAtNext ? reader.HasRows : reader.Read(view, key, _at, Page(i).Span)) ? Math.Max(1, reader.VersionLsn) : 0;
            }
            catch (StoreCorruptException)
            {
                damaged.Add(i);
            }
        }

        return damaged;
    }

    /// <summary>Reads a damaged page again through a function that repairs it and returns whether the page exists.</summary>
    public async Task RepairAsync(int index, Func<PageKey, Memory<byte>, Task<bool>> read) =>
        _versions[index] = await read(_keys[index], Page(index)).ConfigureAwait(false) ? ulong.MaxValue : 0;

    /// <summary>Returns the pages that exist. It compacts the buffers in place, so it may be called only once.</summary>
    public BasePages Finish()
    {
        int count = 0;
        var keys = new byte[_keys.Count * PageKey.EncodedLength];
        for (int i = 0; i < _keys.Count; i++)
        {
            if (_versions[i] != 0)
            {
                _keys[i].Write(keys.AsSpan(count * PageKey.EncodedLength));
                Page(i).CopyTo(Page(count));
                _versions[count++] = _versions[i];
            }
        }

        return new BasePages(
            keys.AsMemory(0, count * PageKey.EncodedLength), _pages.AsMemory(0, count * PageRedo.PageSize), _versions.AsMemory(0, count));
    }

    private Memory<byte> Page(int index) => _pages.AsMemory(index * PageRedo.PageSize, PageRedo.PageSize);
}
