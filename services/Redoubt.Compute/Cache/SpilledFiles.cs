using Google.Protobuf;
using Grpc.Core;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Volume;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Pages of temporary files and temporary relations for which the local disk has no room: each chunk is in one storage process, not durable. A page that comes back with
/// another checksum is lost, which ends a statement. Thread-safe.
/// </summary>
/// <param name="processes">All of storage.</param>
/// <param name="volume">Its id.</param>
/// <param name="owner">The replica's name; empty: this is the primary.</param>
/// <param name="epoch">Of this life; higher than those of earlier ones.</param>
internal sealed class SpilledFiles(IEnumerable<StorageProcess> processes, string volume, string owner, ulong epoch)
{
    private const int MostRecent = 64;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Home[] _homes = [.. processes.Select(p => new Home(p))];
    private readonly Dictionary<(string Path, long Chunk), Place> _places = [];
    private readonly Queue<Place> _recent = [];
    private int _next;

    /// <summary>Bytes that are elsewhere.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                return _places.Count * (long)PageMap.ChunkLength;
            }
        }
    }

    /// <summary>Tells storage that what this life or earlier ones left there is needed no more; who does not answer keeps it until somebody spills there.</summary>
    public void Clear() => _ = Task.WhenAll(_homes.Select(h => Task.Run(() => Trim(h.Process, 0))));

    /// <summary>Stores pages of a chunk; false when no process takes them.</summary>
    /// <param name="path">The file, relative to the data directory.</param>
    /// <param name="chunk">Which of its chunks.</param>
    /// <param name="contents">All of the chunk.</param>
    /// <param name="pages">A bit for each page to store.</param>
    public bool Put(string path, long chunk, byte[] contents, uint pages)
    {
        Place? known;
        lock (_gate)
        {
            known = _places.GetValueOrDefault((path, chunk));
        }

        for (int tries = 0; tries < (known is null ? _homes.Length : 1); tries++)
        {
            var place = known ?? Take(_homes[(_next++ & int.MaxValue) % _homes.Length]);
            if (TryStore(place, contents, pages))
            {
                lock (_gate)
                {
                    for (int i = 0; i < PageMap.ChunkPages; i++)
                    {
                        place.Checksums[i] = (pages >> i & 1) != 0 ? Crc32C.Compute(PageOf(contents, i)) : place.Checksums[i];
                    }

                    _places[(path, chunk)] = place;
                }

                return true;
            }

            if (known is null)
            {
                Release(place);
            }
        }

        return false;
    }

    /// <summary>Gets consecutive pages of a file; false when one of them is lost.</summary>
    /// <exception cref="PageUnavailableException">The process that has them does not answer.</exception>
    public bool TryGet(string path, uint first, int count, Span<byte> destination)
    {
        for (int i = 0; i < count; i++)
        {
            uint block = first + (uint)i;
            Place? place;
            lock (_gate)
            {
                place = _places.GetValueOrDefault((path, block / PageMap.ChunkPages));
            }

            int page = (int)(block % PageMap.ChunkPages);
            if (place is null || (Find(place, page, place.Recent) ?? Find(place, page, Fetch(place))) is not { } found)
            {
                return false;
            }

            PageOf(found, page).CopyTo(PageOf(destination, i));
        }

        return true;
    }

    /// <summary>Forgets the files that are gone, and gives their room back.</summary>
    /// <param name="root">The data directory.</param>
    public void ForgetMissing(string root)
    {
        lock (_gate)
        {
            var gone = _places.Keys.Select(k => k.Path).Distinct().Where(p => !File.Exists(Path.Combine(root, p))).ToHashSet();
            foreach (var key in _places.Keys.Where(k => gone.Contains(k.Path)))
            {
                _places.Remove(key, out var place);
                Release(place!);
            }
        }

        foreach (var home in _homes)
        {
            if (home.Shrinks(out long slots))
            {
                Trim(home.Process, (ulong)(slots * PageMap.ChunkLength));
            }
        }
    }

    private static Span<byte> PageOf(Span<byte> contents, int page) => contents.Slice(page * PageRedo.PageSize, PageRedo.PageSize);

    private static byte[]? Find(Place place, int page, byte[]? contents) =>
        contents?.Length == PageMap.ChunkLength && Crc32C.Compute(PageOf(contents, page)) == place.Checksums[page] ? contents : null;

    private Place Take(Home home)
    {
        lock (_gate)
        {
            return new Place(home, home.Take());
        }
    }

    private void Release(Place place)
    {
        lock (_gate)
        {
            place.Home.Release(place.Slot);
        }
    }

    private bool TryStore(Place place, byte[] contents, uint pages)
    {
        try
        {
            for (int i = 0; i < PageMap.ChunkPages; i++)
            {
                int begin = i;
                while (i < PageMap.ChunkPages && (pages >> i & 1) != 0)
                {
                    i++;
                }

                if (i > begin)
                {
                    int offset = begin * PageRedo.PageSize;
                    place.Home.Process.Client.PutSpill(
                        new PutSpillRequest
                        {
                            Volume = volume,
                            Owner = owner,
                            Epoch = epoch,
                            Offset = (ulong)((place.Slot * PageMap.ChunkLength) + offset),
                            Contents = ByteString.CopyFrom(contents, offset, (i - begin) * PageRedo.PageSize),
                        },
                        deadline: DateTime.UtcNow + Patience);
                }
            }

            return true;
        }
        catch (RpcException)
        {
            return false; // it has no room, or is away: another one may take them
        }
    }

    /// <summary>All of a chunk: who reads one of its pages reads the next.</summary>
    private byte[] Fetch(Place place)
    {
        byte[] contents;
        try
        {
            var request = new GetSpillRequest { Volume = volume, Owner = owner, Epoch = epoch, Offset = (ulong)(place.Slot * PageMap.ChunkLength), Length = PageMap.ChunkLength };
            contents = new byte[PageMap.ChunkLength]; // a file that ends within the chunk has what it has
            place.Home.Process.Client.GetSpill(request, deadline: DateTime.UtcNow + Patience).Contents.CopyTo(contents, 0);
        }
        catch (RpcException e)
        {
            throw new PageUnavailableException($"{place.Home.Process.Name} holds it, and reports: {e.Status.Detail}");
        }

        lock (_gate)
        {
            place.Recent = contents;
            _recent.Enqueue(place);
            if (_recent.Count > MostRecent)
            {
                _recent.Dequeue().Recent = null;
            }
        }

        return contents;
    }

    private void Trim(StorageProcess process, ulong length)
    {
        try
        {
            process.Client.TrimSpill(new TrimSpillRequest { Volume = volume, Owner = owner, Epoch = epoch, Length = length }, deadline: DateTime.UtcNow + Patience);
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            // It keeps them until the next time.
        }
    }

    /// <summary>Where a chunk is.</summary>
    private sealed class Place(Home home, long slot)
    {
        public Home Home => home;

        public long Slot => slot;

        /// <summary>Of its pages; 0: never stored.</summary>
        public uint[] Checksums { get; } = new uint[PageMap.ChunkPages];

        /// <summary>What it was when it was fetched last; may be out of date, which its checksums tell.</summary>
        public volatile byte[]? Recent;
    }

    /// <summary>A storage process, and which slots of its file are taken: the first free one is taken next, so that the file can become shorter.</summary>
    private sealed class Home(StorageProcess process)
    {
        private readonly SortedSet<long> _free = [];
        private long _end;
        private long _peak;

        public StorageProcess Process => process;

        public long Take()
        {
            if (_free.Count == 0)
            {
                _peak = Math.Max(_peak, _end + 1);
                return _end++;
            }

            long slot = _free.Min;
            _free.Remove(slot);
            return slot;
        }

        public void Release(long slot)
        {
            _free.Add(slot);
            while (_end > 0 && _free.Remove(_end - 1))
            {
                _end--;
            }
        }

        /// <summary>True when its file may be shorter than it became since the last time.</summary>
        public bool Shrinks(out long slots)
        {
            slots = _end;
            bool shrinks = slots < _peak;
            _peak = slots;
            return shrinks;
        }
    }
}
