namespace Redoubt.Storage.Rocks;

/// <summary>Reads the keys that a batch puts (rocksdb/db/write_batch.cc).</summary>
internal ref struct BatchPuts(WriteBatch batch)
{
    private const int HeaderLength = 12;
    private const byte PutTag = 1;
    private ReadOnlySpan<byte> _rest = batch.Encoded[HeaderLength..];

    public bool TryRead(out ReadOnlySpan<byte> key)
    {
        while (!_rest.IsEmpty)
        {
            bool isPut = _rest[0] == PutTag;
            _rest = _rest[1..];
            key = Take();
            if (isPut)
            {
                _ = Take();
                return true;
            }
        }

        key = default;
        return false;
    }

    /// <summary>Reads a varint length and that many bytes.</summary>
    private ReadOnlySpan<byte> Take()
    {
        int length = 0, used = 0;
        do
        {
            length |= (_rest[used] & 0x7F) << (7 * used);
        }
        while (_rest[used++] > 0x7F);

        var bytes = _rest.Slice(used, length);
        _rest = _rest[(used + length)..];
        return bytes;
    }
}
