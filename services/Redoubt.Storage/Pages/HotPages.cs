using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Caches recently read pages, packed as they are sent, for all stores of a process. The pages fill a ring of slabs, and the oldest
/// slab is emptied when the ring is full. Thread-safe.
/// </summary>
/// <remarks>
/// Applying WAL takes no lock here. A page is served again only if <see cref="PageStore.Stamps"/> shows no change since it was read, and no
/// cut hides it.
/// </remarks>
/// <param name="mostBytes">The memory limit for the pages and their index.</param>
/// <param name="grown">Is called with the bytes in use whenever they grow.</param>
internal sealed class HotPages(long mostBytes, Action<long>? grown = null)
{
    private const int SlabBytes = 256 << 10;

    /// <summary>What an entry costs in the index and in its slab's list.</summary>
    private const int EntryOverhead = 128;

    /// <summary>Nearly empty pages pack to a few dozen bytes: without a limit, their entries would take several times their slab.</summary>
    private const int MostEntriesOfSlab = 1024;
    private const int MostBytesOfSlab = SlabBytes + (MostEntriesOfSlab * EntryOverhead);

    private readonly Lock _gate = new();
    private readonly Dictionary<Name, Entry> _entries = [];
    private readonly Queue<Slab> _full = [];
    private Slab? _current;
    private long _bytes;

    /// <summary>Copies a cached page, if it is known to be the version at the view's read point.</summary>
    /// <returns>The page's length in the encoding of <see cref="PackedPage"/>; 0 if there is no such page in the cache.</returns>
    public int TryGet(in View view, in PageKey key, Span<byte> packed)
    {
        ulong changed = view.Store.Stamps.Of(key), floor = view.Cuts.Floor(key, view.ReadPoint);
        lock (_gate)
        {
            if (!_entries.TryGetValue(new Name(view.Era, key), out var entry)
                || changed > entry.KnownUpTo || entry.Version > view.ReadPoint || floor >= entry.Version)
            {
                return 0;
            }

            entry.Slab.Bytes.AsSpan(entry.Offset, entry.Length).CopyTo(packed);
            return entry.Length;
        }
    }

    /// <summary>Caches a page that was read after the view was taken, unless it has changed since the read point.</summary>
    /// <param name="version">LSN of its last change.</param>
    public void Add(in View view, in PageKey key, ulong version, ReadOnlySpan<byte> packed)
    {
        ulong knownUpTo = Math.Min(view.ReadPoint, view.Applied);
        if (view.Store.Stamps.Of(key) > knownUpTo || mostBytes < 2 * SlabBytes)
        {
            return;
        }

        lock (_gate)
        {
            if (_current is null || _current.Used + packed.Length > SlabBytes || _current.Names.Count == MostEntriesOfSlab)
            {
                _current = NextSlab();
            }

            var name = new Name(view.Era, key);
            packed.CopyTo(_current.Bytes.AsSpan(_current.Used));
            _entries[name] = new Entry(_current, _current.Used, packed.Length, version, knownUpTo);
            _current.Names.Add(name);
            _current.Used += packed.Length;
            _bytes += EntryOverhead;
        }
    }

    private Slab NextSlab()
    {
        if (_current is not null)
        {
            _full.Enqueue(_current);
        }

        Slab? emptied = null;
        while (_bytes + MostBytesOfSlab > mostBytes && _full.TryDequeue(out var oldest))
        {
            foreach (var name in oldest.Names)
            {
                // A newer version may be in a newer slab.
                if (_entries.TryGetValue(name, out var entry) && entry.Slab == oldest)
                {
                    _entries.Remove(name);
                }
            }

            _bytes -= SlabBytes + ((long)oldest.Names.Count * EntryOverhead);
            oldest.Names.Clear();
            oldest.Used = 0;
            emptied = oldest;
        }

        _bytes += SlabBytes;
        if (emptied is null)
        {
            grown?.Invoke(Math.Min(_bytes, mostBytes));
        }

        return emptied ?? new Slab();
    }

    /// <summary>What a read knows of its store before it looks at any row.</summary>
    /// <param name="applied">The store has all changes up to here.</param>
    internal readonly struct View(PageStore store, ulong readPoint, ulong applied)
    {
        public PageStore Store { get; } = store;

        public ulong ReadPoint { get; } = readPoint;

        public ulong Applied { get; } = applied;

        // The cuts are read before the era, because the era changes before a cut is forgotten.
        public CutTable Cuts { get; } = store.Cuts;

        public long Era { get; } = store.Era;
    }

    private readonly record struct Name(long Era, PageKey Key);

    /// <param name="Version">LSN of its last change.</param>
    /// <param name="KnownUpTo">The page has no later change up to this LSN.</param>
    private readonly record struct Entry(Slab Slab, int Offset, int Length, ulong Version, ulong KnownUpTo);

    private sealed class Slab
    {
        public byte[] Bytes { get; } = GC.AllocateUninitializedArray<byte>(SlabBytes);

        public List<Name> Names { get; } = [];

        public int Used { get; set; }
    }
}
