namespace Redoubt.Storage.Rocks;

/// <summary>
/// The ordered map under a page store: RocksDB, or one in memory in the simulator. A crash leaves a prefix of its writes.
/// </summary>
internal interface IRowStore : IDisposable
{
    /// <summary>The value of a key; null when there is none.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Writes a batch, whole or not at all.</summary>
    void Write(WriteBatch batch);

    /// <summary>Makes everything written so far durable.</summary>
    void Flush();

    /// <summary>A consistent view.</summary>
    Iterator NewIterator(bool fillCache);

    /// <summary>A consistent view in which large values are empty.</summary>
    Iterator NewWalk();
}
