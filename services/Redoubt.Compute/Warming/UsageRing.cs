using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Warming;

/// <summary>
/// A ring buffer in shared memory, in which pgshim reports the use of pages (<c>struct usage_ring</c> in usage.c). Writers never wait:
/// entries that are not read in time are overwritten, and the rest serves as a sample. There must be only one reader.
/// </summary>
internal sealed unsafe class UsageRing(string path) : IDisposable
{
    /// <summary>Bytes of the file, which begins as zeros.</summary>
    public const int Length = HeaderLength + (Entries * EntryWords * sizeof(uint));

    private const int Entries = 1 << 17;
    private const int HeaderLength = 64;
    private const int EntryWords = 5;

    private readonly MappedFile _file = new(path, Length);
    private ulong _next;
    private ulong _lastHead;

    /// <summary>Whether more than a 64th of the ring was written since the last drain, so that it should be drained more often.</summary>
    public bool IsFilling => Volatile.Read(ref *(ulong*)_file.Start) - _lastHead > Entries / 64;

    /// <summary>Passes the new entries to the tracker.</summary>
    public void DrainInto(UsageTracker tracker)
    {
        ulong head = Volatile.Read(ref *(ulong*)_file.Start);
        for (_next = Math.Max(_next, head - Math.Min(head, Entries)); _next < head; _next++)
        {
            uint* entry = (uint*)(_file.Start + HeaderLength) + (_next % Entries * EntryWords);
            uint info = Volatile.Read(ref entry[4]);
            if (info >> 16 == (ushort)((_next / Entries) + 1))
            {
                tracker.Record((UsageKind)(info >> 8), new RelFileLocator(entry[0], entry[1], entry[2]), entry[3], (byte)info);
            }
            else if (_next >= _lastHead)
            {
                break; // It is being written. If that is still so next time, its writer is dead.
            }
        }

        _lastHead = head;
    }

    public void Dispose() => _file.Dispose();
}
