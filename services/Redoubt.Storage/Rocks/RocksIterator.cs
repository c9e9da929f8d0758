using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Rocks;

/// <summary>Wraps a <c>rocksdb_iterator_t</c>.</summary>
/// <param name="idle">The pool that gets the iterator for reuse, unless it may have failed; null: it is destroyed.</param>
/// <param name="made">See <see cref="IdleIterators.Take"/>.</param>
internal sealed unsafe class RocksIterator(nint handle, IdleIterators? idle = null, (ulong Sequence, int Round) made = default)
    : Iterator
{
    private nint _handle = handle;

    public ReadAhead? ReadAhead { get; init; }

    /// <summary>True for a long scan, in which each value from a blob file counts as a sequential read.</summary>
    public bool IsScan { get; init; }

    private nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(nameof(RocksIterator));

    public override bool Valid() => RocksNative.rocksdb_iter_valid(Handle) != 0;

    public override void SeekToFirst() => RocksNative.rocksdb_iter_seek_to_first(Handle);

    public override void Seek(ReadOnlySpan<byte> key)
    {
        fixed (byte* k = key)
        {
            RocksNative.rocksdb_iter_seek(Handle, k, (nuint)key.Length);
        }
    }

    public override void SeekForPrev(ReadOnlySpan<byte> key)
    {
        fixed (byte* k = key)
        {
            RocksNative.rocksdb_iter_seek_for_prev(Handle, k, (nuint)key.Length);
        }
    }

    public override void Next() => RocksNative.rocksdb_iter_next(Handle);

    public override void Prev() => RocksNative.rocksdb_iter_prev(Handle);

    public override ReadOnlySpan<byte> GetKeySpan()
    {
        nuint length;
        byte* key = RocksNative.rocksdb_iter_key(Handle, &length);
        return new ReadOnlySpan<byte>(key, checked((int)length));
    }

    public override ReadOnlySpan<byte> GetValueSpan()
    {
        nuint length;
        byte* value = RocksNative.rocksdb_iter_value(Handle, &length);
        if (IsScan && length >= RocksDb.MinBlobBytes)
        {
            NoteScan();
        }

        return new ReadOnlySpan<byte>(value, checked((int)length));
    }

    public override void NoteScan() => ReadAhead?.NoteScan();

    public override void ThrowOnError()
    {
        byte* error = null;
        RocksNative.rocksdb_iter_get_error(Handle, &error);
        RocksNative.Check(error);
    }

    public override void Dispose()
    {
        if (_handle != 0 && !(idle is not null && Valid() && idle.TryKeep(_handle, made)))
        {
            RocksNative.rocksdb_iter_destroy(_handle);
        }

        _handle = 0;
    }
}
