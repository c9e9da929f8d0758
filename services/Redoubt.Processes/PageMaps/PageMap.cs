using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;

namespace Redoubt.Processes.PageMaps;

/// <summary>
/// Says which pages of a data directory's files are local, with their checksums. It is shared with pgshim, whose map.h has the layout and
/// the rules. Thread-safe, but not to be used after <see cref="Dispose"/>.
/// </summary>
public sealed unsafe class PageMap : IDisposable
{
    public const int PageSize = 8192;
    public const int ChunkPages = 16;
    public const int ChunkLength = ChunkPages * PageSize;

    private const uint Magic = 0x4D504452;
    private const uint Version = 1;
    private const int BucketsAt = 8, SerialAt = 80, DirtyAt = 128, WritesAt = 136, DroppedAt = 144, DamagedAt = 152, LostAt = 160;
    private const int HeaderLength = 192;

    /// <summary>The most entries, which is enough for 16 TiB of pages. Only the entries in use take memory.</summary>
    private const uint Capacity = 1 << 27;

    private readonly MappedFile _file;
    private readonly byte* _memory;
    private readonly uint _buckets;

    private PageMap(string path, uint buckets)
    {
        _file = new MappedFile(path, LengthFor(buckets, Capacity));
        _memory = _file.Start;
        Location = path;
        _buckets = buckets;
        Entries = new MapArena(path, _memory, LengthFor(buckets, 0));
    }

    /// <summary>The path of the map's file in shared memory.</summary>
    public string Location { get; }

    /// <summary>Bytes of pages that were written, and that the disk may not have yet.</summary>
    public long Dirty => Counter(DirtyAt);

    /// <summary>How many pages PostgreSQL has written, whether or not the cache has kept them.</summary>
    public long Writes => Counter(WritesAt);

    /// <summary>How many written pages the cache has not kept.</summary>
    public long Dropped => Counter(DroppedAt);

    /// <summary>How many pages have failed their checksums and were fetched again.</summary>
    public long Damaged => Counter(DamagedAt);

    /// <summary>How many reads have failed because the page was damaged and only the cache had it.</summary>
    public long Lost => Counter(LostAt);

    internal MapArena Entries { get; }

    /// <summary>The path of the map of a running compute. <paramref name="dataDir"/> must be absolute.</summary>
    public static string PathOf(string dataDir) => Path.Combine(SharedMemory.FolderOfCompute(dataDir), "pgshim.map");

    /// <summary>Makes a map in which no page is local, with buckets for a cache of that many bytes.</summary>
    /// <exception cref="IOException">Shared memory is full.</exception>
    public static PageMap Create(string path, long cacheBytes, OsAccount owner)
    {
        uint buckets = BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(cacheBytes / ChunkLength / 2, 1 << 12, 1 << 18));
        NativeFile.CreateZeroed(path, LengthFor(buckets, MapArena.BackedAtOnce), owner);
        var map = new PageMap(path, buckets);
        ReadOnlySpan<uint> header = [Magic, Version, buckets];
        map.Entries.Initialize(Capacity);
        header.CopyTo(new Span<uint>(map._memory, header.Length));
        return map;
    }

    /// <exception cref="IOException">The map does not exist, or has the format of another release.</exception>
    public static PageMap Open(string path)
    {
        Span<uint> header = stackalloc uint[3];
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete))
        {
            RandomAccess.Read(file, MemoryMarshal.AsBytes(header), 0);
        }

        return header is [Magic, Version, _] ? new PageMap(path, header[BucketsAt / sizeof(uint)])
            : throw new IOException($"{path} is no page map of this release");
    }

    /// <summary>Locks the entry of a chunk, or of a file with <see cref="MapEntry.OfFile"/>.</summary>
    public MapHold Enter(FileId file, uint number)
    {
        var buckets = (MapHold.Bucket*)(_memory + HeaderLength);
        return new MapHold(this, buckets + (SharedHash.Mix(file.Low + number) & (_buckets - 1)), file, number);
    }

    /// <summary>A copy of an entry; all zeros if there is none.</summary>
    public MapEntry Look(FileId file, uint number)
    {
        using var hold = Enter(file, number);
        return hold.Entry;
    }

    /// <summary>The <see cref="PageSum"/> of a block of a file.</summary>
    public uint SumOf(FileId file, long block)
    {
        using var hold = Enter(file, (uint)(block / ChunkPages));
        return hold.Entry.Sums[(int)(block % ChunkPages)];
    }

    /// <summary>Copies of all entries of chunks and files. It takes no lock, so each may be outdated or torn while others work.</summary>
    public IEnumerable<MapEntry> Scan()
    {
        for (uint index = 1; index < Entries.Top; index++)
        {
            if (Entries[index].Number <= MapEntry.OfFile)
            {
                yield return Entries[index];
            }
        }
    }

    /// <summary>A file's path in the data directory; null if it was unlinked.</summary>
    public string? NameOf(FileId file)
    {
        using var hold = Enter(file, MapEntry.OfFile);
        var name = ContentsOf(hold.Entry._extra);
        return hold.Entry.HasExtra ? Encoding.UTF8.GetString(name[..name.IndexOf((byte)0)]) : null;
    }

    /// <summary>Adds a file to the map, or changes its length. While PostgreSQL runs, the caller must hold the file's lock.</summary>
    /// <exception cref="IOException">Shared memory is full.</exception>
    public void SetLength(string name, long length)
    {
        using var hold = Enter(FileId.Of(name), MapEntry.OfFile);
        ref var entry = ref hold.Create();
        entry.Length = length;
        if (!entry.HasExtra)
        {
            entry.Serial = Interlocked.Increment(ref *(ulong*)(_memory + SerialAt));
            entry._extra = Entries.Allocate(MapEntry.OfExtra, 0);
            Encoding.UTF8.GetBytes(name, ContentsOf(entry._extra)[..^1]);
        }
    }

    /// <summary>Pages that <see cref="MapEntry.Dirty"/> has gained, or that the disk has by now.</summary>
    public void AddDirty(long pages) => Interlocked.Add(ref *(long*)(_memory + DirtyAt), pages * PageSize);

    public void Dispose() => _file.Dispose();

    internal Span<byte> ContentsOf(uint extra) => MemoryMarshal.AsBytes(new Span<MapEntry>(ref Entries[extra]))[MapEntry.ContentsAt..];

    private static long LengthFor(uint buckets, uint entries) =>
        HeaderLength + ((long)buckets * sizeof(MapHold.Bucket)) + ((long)entries * MapEntry.Size);

    private long Counter(int offset) => Volatile.Read(ref *(long*)(_memory + offset));
}
