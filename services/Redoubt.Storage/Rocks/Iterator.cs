namespace Redoubt.Storage.Rocks;

/// <summary>A cursor over a consistent view. Dispose it before the database closes; keys and values last until the next move.</summary>
internal abstract class Iterator : IDisposable
{
    /// <summary>False at the end, and after an error: <see cref="ThrowOnError"/> tells them apart.</summary>
    public abstract bool Valid();

    public abstract void SeekToFirst();

    /// <summary>To the first key at or after this one.</summary>
    public abstract void Seek(ReadOnlySpan<byte> key);

    /// <summary>To the last key at or before this one.</summary>
    public abstract void SeekForPrev(ReadOnlySpan<byte> key);

    public abstract void Next();

    public abstract void Prev();

    public abstract ReadOnlySpan<byte> GetKeySpan();

    public abstract ReadOnlySpan<byte> GetValueSpan();

    /// <summary>Throws when it stopped for another reason than having reached the end.</summary>
    /// <exception cref="RocksDbException">A block fails its checksum, or cannot be read.</exception>
    public abstract void ThrowOnError();

    public virtual void NoteScan()
    {
    }

    public abstract void Dispose();
}
