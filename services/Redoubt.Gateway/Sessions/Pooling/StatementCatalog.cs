namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>The definitions of all named statements, each kept once. They are equal only if their bytes are.</summary>
internal sealed class StatementCatalog : IEqualityComparer<byte[]>
{
    private readonly Dictionary<byte[], Entry> _entries;
    private long _lastId;

    public StatementCatalog() => _entries = new(this);

    /// <summary>Returns a number that is higher than all before it. The numbers serve as IDs and as a logical clock.</summary>
    public long NextId() => ++_lastId;

    /// <summary>Returns the entry of a definition, adding it if necessary, and counts a use until <see cref="Release"/>.</summary>
    public Entry Acquire(ReadOnlySpan<byte> definition)
    {
        byte[] bytes = definition.ToArray();
        var entry = _entries.GetValueOrDefault(bytes) ?? (_entries[bytes] = new Entry(NextId(), bytes));
        entry.Uses++;
        return entry;
    }

    public void Release(Entry entry)
    {
        if (--entry.Uses == 0)
        {
            _entries.Remove(entry.Bytes);
        }
    }

    bool IEqualityComparer<byte[]>.Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    int IEqualityComparer<byte[]>.GetHashCode(byte[] bytes)
    {
        var hash = default(HashCode);
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    /// <param name="id">An ID is never reused, so a backend's library may keep it after the entry is gone.</param>
    /// <param name="bytes">The definition, as pgshim's pool/notes.c has encoded it.</param>
    internal sealed class Entry(long id, byte[] bytes)
    {
        public long Id => id;

        public byte[] Bytes => bytes;

        public int Uses { get; set; }
    }
}
