using Redoubt.Processes;

namespace Redoubt.Compute.Cache;

/// <summary>The locks of files that pgshim takes for every write (see its head): slots of 64 bytes, chosen by inode.</summary>
public sealed unsafe class FileLocks : IDisposable
{
    private const int SlotLength = 64;
    private const uint Waiters = 0x80000000;
    private const int Spins = 100;
    private const int LookAgainMs = 100;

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

    /// <summary><c>mix</c> of pgshim's system.h.</summary>
    public static ulong Mix(ulong h)
    {
        h = (h ^ (h >> 33)) * 0xff51afd7ed558ccdUL;
        h = (h ^ (h >> 33)) * 0xc4ceb9fe1a85ec53UL;
        return h ^ (h >> 33);
    }

    /// <summary>Takes a file's lock to change some of it. What is done under it must be short: PostgreSQL's writes of that file wait.</summary>
    public void Enter(ulong inode, long offset, long length)
    {
        Enter(inode);
        byte* slot = (byte*)Word(inode);
        (*(ulong*)(slot + 8), *(long*)(slot + 16), *(long*)(slot + 24)) = (inode, offset, length);
    }

    private void Enter(ulong inode)
    {
        uint* word = Word(inode);
        uint me = (uint)Environment.ProcessId;
        for (int i = 0; i < Spins; i++)
        {
            if (Interlocked.CompareExchange(ref *word, me, 0) == 0)
            {
                return;
            }
        }

        while (true)
        {
            uint seen = Volatile.Read(ref *word);
            if (seen == 0)
            {
                // Others may wait too: the flag stays, at worst for one needless wake.
                if (Interlocked.CompareExchange(ref *word, me | Waiters, 0) == 0)
                {
                    return;
                }

                continue;
            }

            if ((seen & Waiters) == 0 && Interlocked.CompareExchange(ref *word, seen | Waiters, seen) != seen)
            {
                continue;
            }

            seen |= Waiters;
            Futex.Wait(word, seen, LookAgainMs);
            if (Volatile.Read(ref *word) == seen && !Directory.Exists($"/proc/{seen & ~Waiters}") && Interlocked.CompareExchange(ref *word, me | Waiters, seen) == seen)
            {
                KeepRangeOfDead((ulong*)word);
                return;
            }
        }
    }

    /// <summary>Gives it back.</summary>
    public void Exit(ulong inode)
    {
        uint* word = Word(inode);
        if ((Interlocked.Exchange(ref *word, 0) & Waiters) != 0)
        {
            Futex.WakeAll(word);
        }
    }

    public void Dispose()
    {
        _file.Dispose();
    }

    /// <summary><c>keep_range_of_dead</c> of pgshim's locks.c.</summary>
    private static void KeepRangeOfDead(ulong* slot) => (slot[5], slot[6], slot[4]) = (slot[2], slot[3], slot[4] == 0 ? slot[1] : InterruptedWrites.AnyFile);

    private uint* Word(ulong inode) => (uint*)(_memory + (long)(Mix(inode) & _mask) * SlotLength);
}
