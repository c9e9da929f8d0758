using System.Buffers.Binary;

namespace Redoubt.Compute.Postgres;

/// <summary>The shared memory that PostgreSQL needs to recover a volume's prepared transactions.</summary>
/// <param name="Locks">The locks that they hold together.</param>
public readonly record struct PreparedLoad(int Transactions, int Locks, int PredicateLocks)
{
    // TwoPhaseRecordOnDisk (twophase.c) is 8 bytes and 8-aligned: u32 length, u8 resource manager (twophase_rmgr.h), u16 info.
    private const int Alignment = 8;
    private const byte LockManager = 1;
    private const int LockLength = 20; // TwoPhaseLockRecord, lock.c
    private const byte PredicateLockManager = 4;
    private const int PredicateLockLength = 24; // TwoPhasePredicateRecord, predicate_internals.h

    /// <summary>Counts the records in the transactions' state files.</summary>
    /// <remarks>It looks for their headers instead of walking each version's layout. A chance match only adds a little memory.</remarks>
    public static PreparedLoad Of(BootstrapData data) => new(
        data.Prepared.Count,
        data.Prepared.Sum(p => Count(p.State.Span, LockManager, LockLength)),
        data.Prepared.Sum(p => Count(p.State.Span, PredicateLockManager, PredicateLockLength)));

    private static int Count(ReadOnlySpan<byte> state, byte manager, int length)
    {
        var count = 0;
        for (; state.Length >= Alignment; state = state[Alignment..])
        {
            count += BinaryPrimitives.ReadInt32LittleEndian(state) == length && state[4] == manager ? 1 : 0;
        }

        return count;
    }
}
