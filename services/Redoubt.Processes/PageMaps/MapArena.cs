namespace Redoubt.Processes.PageMaps;

/// <summary>The entries of a <see cref="PageMap"/> and their allocator, as in pgshim's map.c. Entry 0 stays all zeros.</summary>
/// <param name="entriesAt">The offset of entry 0.</param>
internal sealed unsafe class MapArena(string path, byte* memory, long entriesAt)
{
    /// <summary>How many entries are backed with memory in one step.</summary>
    public const int BackedAtOnce = 2048;

    private const int CapacityAt = 12, LockAt = 64, FreeAt = 68, TopAt = 72, BackedAt = 76;

    /// <summary>The index of the first entry that has never been used.</summary>
    public uint Top => Volatile.Read(ref Word(TopAt));

    public ref MapEntry this[uint index] => ref ((MapEntry*)(memory + entriesAt))[index];

    /// <summary>Sets up the allocator of a new file, whose first <see cref="BackedAtOnce"/> entries must already be backed.</summary>
    public void Initialize(uint capacity)
    {
        Word(CapacityAt) = capacity;
        Word(TopAt) = 1;
        Word(BackedAt) = BackedAtOnce;
    }

    /// <exception cref="IOException">Shared memory is full.</exception>
    public uint Allocate(uint number, uint next)
    {
        uint index;
        SharedLock.Enter((uint*)(memory + LockAt));
        try
        {
            index = Word(FreeAt);
            if (index != 0)
            {
                Word(FreeAt) = this[index]._next;
            }
            else
            {
                BackNext();
                index = Word(TopAt)++;
            }
        }
        finally
        {
            SharedLock.Exit((uint*)(memory + LockAt));
        }

        this[index] = new MapEntry { _next = next, Number = number };
        return index;
    }

    /// <returns>The entry's former successor.</returns>
    public uint Release(uint index)
    {
        uint next = this[index]._next;
        this[index].Number = MapEntry.OfNothing;
        SharedLock.Enter((uint*)(memory + LockAt));
        this[index]._next = Word(FreeAt);
        Word(FreeAt) = index;
        SharedLock.Exit((uint*)(memory + LockAt));
        return next;
    }

    /// <summary>The file is sparse, and touching a part of it for which there is no memory would raise SIGBUS.</summary>
    private void BackNext()
    {
        uint backed = Word(BackedAt);
        if (Word(TopAt) < backed)
        {
            return;
        }

        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        if (Word(CapacityAt) - backed < BackedAtOnce
            || !NativeFile.Allocate(file, entriesAt + ((long)backed * MapEntry.Size), BackedAtOnce * MapEntry.Size))
        {
            throw new IOException($"there is no shared memory for the page map {path}");
        }

        Word(BackedAt) = backed + BackedAtOnce;
    }

    private ref uint Word(int offset) => ref *(uint*)(memory + offset);
}
