using System.Buffers.Binary;
using Google.Protobuf;
using Redoubt.History.Changes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>
/// Reads small files and the visible rows of catalogs from storage, at one LSN after another. A heap page is the same from its own LSN to
/// the one at which it was read, so going back in time reads only the pages that changed. It throws as <see cref="HistoryCopies"/> does.
/// </summary>
internal sealed class PastFiles(HistoryCopies copies)
{
    private const int PageSize = PageRedo.PageSize, PagesPerCall = 512, VersionsKept = 8;
    private const uint FirstNormalXid = 3, XidsPerPage = 4 * PageSize;
    private readonly Dictionary<PageKey, List<(ulong From, ulong To, ReadOnlyMemory<byte> Page)>> _heap = [];
    private readonly Dictionary<string, ByteString> _files = [];
    private readonly Dictionary<RelFileLocator, uint> _sizes = [];
    private readonly Dictionary<PageKey, ReadOnlyMemory<byte>> _commitLog = [];
    private ulong _lsn;
    private bool _hasMoved;

    /// <summary>Goes to a state, and fetches in one call the files, sizes and commit log pages that earlier states needed.</summary>
    public async Task MoveToAsync(ulong lsn, CancellationToken cancellation)
    {
        if (lsn == _lsn && _hasMoved)
        {
            return;
        }

        _lsn = lsn;
        _hasMoved = false;
        PageKey[] keys = [.. _commitLog.Keys.Take(PagesPerCall)];
        _commitLog.Clear();
        var pages = await FetchAsync([.. _files.Keys], [.. _sizes.Keys], keys, cancellation);
        Array.ForEach(pages, page => _commitLog[page.Key] = page.Bytes);
        _hasMoved = true;
    }

    /// <summary>Forgets the heap pages. A database that was copied has the LSNs of its template.</summary>
    public void ForgetPages(uint database)
    {
        foreach (var key in _heap.Keys.Where(key => key.Rel.DbOid == database).ToArray())
        {
            _heap.Remove(key);
        }
    }

    /// <summary>A relation map (<c>RelMapFile</c>, utils/cache/relmapper.c): file numbers by OID. Empty if the file is gone.</summary>
    public async Task<Dictionary<uint, uint>> MapAsync(string path, CancellationToken cancellation)
    {
        if (!_files.ContainsKey(path))
        {
            await FetchAsync([path], [], [], cancellation);
        }

        var bytes = _files[path];
        uint Word(int index) => BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[(4 * index)..]);
        return Enumerable.Range(1, bytes.IsEmpty ? 0 : (int)Word(1)).ToDictionary(i => Word(2 * i), i => Word((2 * i) + 1));
    }

    /// <summary>The visible rows of a catalog, by their first column. A key whose version cannot be determined is left out.</summary>
    public async Task<Dictionary<uint, HeapRow>> RowsAsync(RelFileLocator file, CancellationToken cancellation) =>
        Visible(await AliveAsync(file, blocks: null, cancellation));

    /// <summary>Chooses the visible version of each key. The rows must include all live versions of each key.</summary>
    public static Dictionary<uint, HeapRow> Visible(HeapRow[] alive)
    {
        var visible = new Dictionary<uint, HeapRow>(alive.Length);
        foreach (var row in alive.Where(row => !row.MayBeDeleted))
        {
            visible[row.Oid] = row;
        }

        foreach (var versions in alive.Where(row => row.MayBeDeleted).GroupBy(row => row.Oid).Where(versions => versions.Count() == 1))
        {
            visible.TryAdd(versions.Key, versions.First());
        }

        return visible;
    }

    /// <summary>The size in blocks of a catalog from which rows were read.</summary>
    public uint BlocksOf(RelFileLocator file) => _sizes[file];

    public async Task<ReadOnlyMemory<byte>> PageAsync(RelFileLocator file, uint block, CancellationToken cancellation)
    {
        var key = new PageKey(file, Fork.Main, block);
        if (Cached(key) is null)
        {
            Keep(key, (await FetchAsync([], [], [key], cancellation))[0].Bytes);
        }

        return Cached(key)!.Value;
    }

    /// <summary>The rows of a catalog that are not known to be deleted, in some blocks or in all.</summary>
    public async Task<HeapRow[]> AliveAsync(RelFileLocator file, IEnumerable<uint>? blocks, CancellationToken cancellation)
    {
        if (!_sizes.ContainsKey(file))
        {
            await FetchAsync([], [file], [], cancellation);
        }

        blocks ??= Enumerable.Range(0, (int)_sizes[file]).Select(block => (uint)block);
        PageKey[] keys = [.. blocks.Where(block => block < _sizes[file]).Select(block => new PageKey(file, Fork.Main, block))];
        foreach (var (key, page) in await PagesAsync(keys.Where(key => Cached(key) is null), cancellation))
        {
            Keep(key, page);
        }

        HeapRow[] rows = [.. keys.SelectMany(key => HeapRow.Of(Cached(key)!.Value))];
        var needed = rows.Select(row => row.Inserter).Concat(rows.Select(row => row.Deleter)).Where(xid => xid >= FirstNormalXid)
            .Select(xid => xid / XidsPerPage).Distinct().Select(page => PageKey.Slru(Fork.SlruXact, page));
        foreach (var (key, page) in await PagesAsync(needed.Where(key => !_commitLog.ContainsKey(key)), cancellation))
        {
            _commitLog[key] = page;
        }

        return Array.FindAll(rows, row => HasCommitted(row.Inserter) && !HasCommitted(row.Deleter));
    }

    /// <summary>The commit log has two bits for each XID, and 1 means committed (access/clog.h).</summary>
    private bool HasCommitted(uint xid)
    {
        if (xid < FirstNormalXid)
        {
            return xid != 0;
        }

        byte fourXids = _commitLog[PageKey.Slru(Fork.SlruXact, xid / XidsPerPage)].Span[(int)(xid % XidsPerPage / 4)];
        return ((fourXids >> (int)(xid % 4 * 2)) & 3) == 1;
    }

    private ReadOnlyMemory<byte>? Cached(PageKey key)
    {
        foreach (var (from, to, page) in _heap.GetValueOrDefault(key) ?? [])
        {
            if (from <= _lsn && _lsn <= to)
            {
                return page;
            }
        }

        return null;
    }

    private void Keep(PageKey key, ReadOnlyMemory<byte> page)
    {
        var header = page.Span;
        ulong own = ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(header) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(header[4..]);
        var versions = _heap.TryGetValue(key, out var known) ? known : _heap[key] = [];
        if (versions.Count == VersionsKept)
        {
            versions.RemoveAt(0);
        }

        versions.Add((own == 0 || own > _lsn ? _lsn : own, _lsn, page));
    }

    /// <summary>Each call asks for the pages of only one shard, so that a single copy has them all.</summary>
    private async Task<List<(PageKey Key, ReadOnlyMemory<byte> Bytes)>> PagesAsync(
        IEnumerable<PageKey> keys, CancellationToken cancellation)
    {
        var pages = new List<(PageKey, ReadOnlyMemory<byte>)>();
        foreach (var part in keys.GroupBy(key => Partitions.Shards[0].Holds(key)).SelectMany(shard => shard.Chunk(PagesPerCall)))
        {
            pages.AddRange(await FetchAsync([], [], part, cancellation));
        }

        return pages;
    }

    private async Task<(PageKey Key, ReadOnlyMemory<byte> Bytes)[]> FetchAsync(
        string[] paths, RelFileLocator[] relations, PageKey[] keys, CancellationToken cancellation)
    {
        if (paths.Length + relations.Length + keys.Length == 0)
        {
            return [];
        }

        var encoded = new byte[keys.Length * PageKey.EncodedLength];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i].Write(encoded.AsSpan(i * PageKey.EncodedLength));
        }

        var request = new ReadPastRequest
        {
            Root = copies.Root,
            Lsn = _lsn,
            Paths = { paths },
            Relations = { relations.Select(file => file.ToMessage()) },
            Keys = UnsafeByteOperations.UnsafeWrap(encoded),
        };
        var reply = await copies.ReadPastAsync(request, cancellation);
        foreach (var (path, contents) in paths.Zip(reply.Files))
        {
            _files[path] = contents;
        }

        foreach (var (file, blocks) in relations.Zip(reply.Blocks))
        {
            _sizes[file] = blocks;
        }

        return [.. keys.Select((key, i) => (key, reply.Pages.Memory.Slice(i * PageSize, PageSize)))];
    }
}
