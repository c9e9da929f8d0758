using Redoubt.Storage.Rocks;

namespace Redoubt.Simulation.Machine;

/// <summary>An ordered map that stands in for RocksDB. A flush writes the whole map to one file of the simulated disk.</summary>
internal sealed class MemoryRows : IRowStore
{
    /// <summary><see cref="NewWalk"/> shows longer values as empty, as RocksDB's walk does for the values in blob files.</summary>
    private const int BlobBytes = 200;

    private const int BatchHeaderLength = 12;
    private const byte PutTag = 1;
    private static readonly Comparer<Entry> ByKey = Comparer<Entry>.Create((a, b) => a.Key.AsSpan().SequenceCompareTo(b.Key));
    private readonly SimulatedDisk _disk;
    private readonly string _folder;
    private List<Entry> _rows = [];     // copied on write: iterators keep the list that they began with

    /// <summary>Opens what was last flushed to a folder. An observer's instance does not touch the disk, and must not be flushed.</summary>
    public MemoryRows(SimulatedDisk disk, string folder, bool isObserver = false)
    {
        (_disk, _folder) = (disk, folder);
        if (!isObserver)
        {
            disk.SyncFolder(folder);
        }

        using var file = new BinaryReader(new MemoryStream(disk.Peek(PathIn(folder))));
        while (file.BaseStream.Position < file.BaseStream.Length)
        {
            _rows.Add(new Entry(Read(file), Read(file)));
        }
    }

    /// <summary>Makes the result of <see cref="Encode"/> the durable contents of a folder.</summary>
    public static void Store(SimulatedDisk disk, string folder, byte[] encoded)
    {
        using (var file = disk.Open(PathIn(folder) + ".new", create: true))
        {
            file.Write(encoded, 0);
            file.Sync();
        }

        disk.Move(PathIn(folder) + ".new", PathIn(folder));
        disk.SyncFolder(folder);
    }

    /// <summary>All rows, flushed or not.</summary>
    public byte[] Encode()
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var (key, value) in _rows)
        {
            writer.Write7BitEncodedInt(key.Length);
            writer.Write(key);
            writer.Write7BitEncodedInt(value.Length);
            writer.Write(value);
        }

        return bytes.ToArray();
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => Find(_rows, key) is >= 0 and int at ? _rows[at].Value : null;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _rows = [.. _rows];
        Change(key.ToArray(), value.ToArray());
    }

    /// <remarks>
    /// RocksDB's encoding: a header, then for each row a tag, the key and, of a put, the value, each with a varint length.
    /// </remarks>
    public void Write(WriteBatch batch)
    {
        _rows = [.. _rows];
        using var changes = new BinaryReader(new MemoryStream(batch.Encoded[BatchHeaderLength..].ToArray()));
        while (changes.BaseStream.Position < changes.BaseStream.Length)
        {
            bool isPut = changes.ReadByte() == PutTag;
            Change(Read(changes), isPut ? Read(changes) : null);
        }
    }

    public void Flush() => Store(_disk, _folder, Encode());

    public Iterator NewIterator(bool fillCache) => new Cursor(_rows, int.MaxValue);

    public Iterator NewWalk() => new Cursor(_rows, BlobBytes);

    public void Dispose()
    {
    }

    private static string PathIn(string folder) => folder + "/rows";

    private static byte[] Read(BinaryReader reader) => reader.ReadBytes(reader.Read7BitEncodedInt());

    private static int Find(List<Entry> rows, ReadOnlySpan<byte> key) => rows.BinarySearch(new Entry(key.ToArray(), []), ByKey);

    private void Change(byte[] key, byte[]? value)
    {
        int at = Find(_rows, key);
        if (at >= 0)
        {
            _rows.RemoveAt(at);
        }

        if (value is not null)
        {
            _rows.Insert(at >= 0 ? at : ~at, new Entry(key, value));
        }
    }

    private readonly record struct Entry(byte[] Key, byte[] Value);

    private sealed class Cursor(List<Entry> rows, int longestValue) : Iterator
    {
        private int _at = -1;

        public override bool Valid() => _at >= 0 && _at < rows.Count;

        public override void SeekToFirst() => _at = 0;

        public override void Seek(ReadOnlySpan<byte> key) => _at = Find(rows, key) is var at && at >= 0 ? at : ~at;

        public override void SeekForPrev(ReadOnlySpan<byte> key) => _at = Find(rows, key) is var at && at >= 0 ? at : ~at - 1;

        public override void Next() => _at++;

        public override void Prev() => _at--;

        public override ReadOnlySpan<byte> GetKeySpan() => rows[_at].Key;

        public override ReadOnlySpan<byte> GetValueSpan() => rows[_at].Value.Length > longestValue ? [] : rows[_at].Value;

        public override void ThrowOnError()
        {
        }

        public override void Dispose()
        {
        }
    }
}
