namespace Redoubt.Processes;

/// <summary>A lock in memory that is shared with pgshim (its locks.h). The lock of a dead process is taken over.</summary>
public static unsafe class SharedLock
{
    private const uint Waiters = 0x80000000;
    private const int Spins = 100;
    private const int LookAgainMs = 100;

    public static void Enter(uint* word)
    {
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
            if (seen != 0)
            {
                if ((seen & Waiters) == 0 && Interlocked.CompareExchange(ref *word, seen | Waiters, seen) != seen)
                {
                    continue;
                }

                seen |= Waiters;
                Futex.Wait(word, seen, LookAgainMs);
                if (Volatile.Read(ref *word) != seen || Directory.Exists($"/proc/{seen & ~Waiters}"))
                {
                    continue;
                }
            }

            // The lock is free or its owner is dead. Others may be waiting too, so the flag is set, at worst for one needless wake.
            if (Interlocked.CompareExchange(ref *word, me | Waiters, seen) == seen)
            {
                return;
            }
        }
    }

    public static void Exit(uint* word)
    {
        if ((Interlocked.Exchange(ref *word, 0) & Waiters) != 0)
        {
            Futex.WakeAll(word);
        }
    }
}
