namespace Redoubt.Storage.Rocks;

/// <summary>Iterators that have been used, for as long as nothing is written: making and ending one is a fifth of a page read. Thread-safe.</summary>
/// <remarks>They keep files that have been merged away on the disk, so <see cref="Clear"/> is to be called often, and before the database closes.</remarks>
internal sealed class IdleIterators
{
    private const int Most = 16;
    private readonly Lock _gate = new();
    private readonly Stack<(nint Handle, (ulong Sequence, int Round) Made)> _idle = new();
    private int _round;

    /// <summary>One that shows all up to the database's latest sequence number; 0: there is none.</summary>
    /// <param name="sequence">That number.</param>
    /// <param name="made">To be given back with it, or with the one that is made instead.</param>
    public nint Take(ulong sequence, out (ulong Sequence, int Round) made)
    {
        made = (sequence, Volatile.Read(ref _round));
        while (Pop() is var (handle, its))
        {
            if (its == made)
            {
                return handle;
            }

            RocksNative.rocksdb_iter_destroy(handle);
        }

        return 0;
    }

    /// <summary>False: there are enough, and it is still the caller's.</summary>
    public bool TryKeep(nint handle, (ulong Sequence, int Round) made)
    {
        lock (_gate)
        {
            if (_idle.Count == Most)
            {
                return false;
            }

            _idle.Push((handle, made));
            return true;
        }
    }

    /// <summary>Ends those that are idle; those in use now are not used again.</summary>
    public void Clear()
    {
        Interlocked.Increment(ref _round);
        for (int i = 0; i < Most && Pop() is var (handle, _); i++)
        {
            RocksNative.rocksdb_iter_destroy(handle);
        }
    }

    private (nint Handle, (ulong Sequence, int Round) Made)? Pop()
    {
        lock (_gate)
        {
            return _idle.TryPop(out var idle) ? idle : null;
        }
    }
}
