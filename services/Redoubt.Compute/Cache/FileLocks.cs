using Redoubt.Processes;

namespace Redoubt.Compute.Cache;

/// <summary>The locks of files that pgshim takes for every write (its locks.h): slots of 64 bytes, chosen by a key.</summary>
public sealed unsafe class FileLocks : IDisposable
{
    private const int SlotLength = 64;

    private readonly MappedFile _file;
    private readonly byte* _memory;
    private readonly ulong _mask;

    /// <summary>Maps the lock file; its slots are a power of two.</summary>
    public FileLocks(string path)
    {
        long length = new FileInfo(path).Length;
        _file = new MappedFile(path, length);
        _memory = _file.Start;
        _mask = (ulong)(length / SlotLength) - 1;
    }

    /// <summary>Takes a file's lock. What is done under it must be short: PostgreSQL's writes of that file wait.</summary>
    public void Enter(ulong key) => SharedLock.Enter(Word(key));

    /// <summary>Gives it back.</summary>
    public void Exit(ulong key) => SharedLock.Exit(Word(key));

    public void Dispose()
    {
        _file.Dispose();
    }

    private uint* Word(ulong key) => (uint*)(_memory + (long)(SharedHash.Mix(key) & _mask) * SlotLength);
}
