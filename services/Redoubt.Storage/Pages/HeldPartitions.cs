using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages;

/// <summary>Tracks the partitions whose pages a store has and may serve. While it is in use they only shrink. Thread-safe.</summary>
/// <remarks>
/// The set shrinks in memory first. <see cref="Record"/> stores it before any write that leaves a page out or deletes one. A crash leaves a
/// prefix of the writes, so the stored row is always true.
/// </remarks>
/// <param name="folder">The store's folder, for its format file; null if the store is not on disk.</param>
internal sealed class HeldPartitions(IRowStore rows, string? folder)
{
    /// <summary>u64 partitions, u8 1 while rows of others are left. Without it the store holds all.</summary>
    private static readonly byte[] Key = "Mpartitions"u8.ToArray();
    private readonly Lock _recording = new();
    private readonly IRowStore _rows = rows;
    private ulong _bits = Partitions.All.Bits;
    private ulong _recorded = Partitions.All.Bits;
    private volatile bool _hasLeftovers;
    private bool _hasLateRows;

    /// <summary>A reader asks after it has taken its view: rows are deleted only afterwards.</summary>
    public Partitions Now => new(Volatile.Read(ref _bits));

    /// <summary>True while rows of other partitions may be left. They are outdated, and never read.</summary>
    public bool HasLeftovers => _hasLeftovers || Now.Bits != Volatile.Read(ref _recorded);

    public static SegmentNotReadyException Refusal(Partitions held, object wanted) =>
        new(NotReadyReason.NotHeld, $"this copy holds {held}, and not {wanted}; ask another copy");

    public void Load()
    {
        if (_rows.Get(Key) is { } row)
        {
            _bits = _recorded = BinaryPrimitives.ReadUInt64LittleEndian(row);
            _hasLeftovers = row[^1] != 0;
        }
    }

    /// <summary>Gives up all partitions except the given ones. It does no I/O.</summary>
    public void Narrow(Partitions kept) => Interlocked.And(ref _bits, kept.Bits);

    /// <summary>Writes the row, if the partitions have changed.</summary>
    /// <returns>The partitions that it names.</returns>
    public Partitions Record()
    {
        lock (_recording)
        {
            var now = Now;
            if (now.Bits != _recorded)
            {
                Write(now, hasLeftovers: true);
            }

            return new Partitions(_recorded);
        }
    }

    /// <summary>Rows of these partitions were just written. Some may have been given up and cleaned meanwhile.</summary>
    public void Written(Partitions partitions)
    {
        if (!Now.Covers(partitions))
        {
            lock (_recording)
            {
                _hasLateRows = true;
                Write(Now, hasLeftovers: true);
            }
        }
    }

    /// <summary>As <see cref="Record"/>, before a search for leftovers.</summary>
    public Partitions BeginCleaning()
    {
        lock (_recording)
        {
            _hasLateRows = false;
            return Record();
        }
    }

    /// <summary>No row outside these partitions is left, unless it came during the search.</summary>
    public void Cleaned(Partitions held)
    {
        lock (_recording)
        {
            if (held.Bits == _recorded && !_hasLateRows)
            {
                Write(held, hasLeftovers: false);
            }
        }
    }

    /// <summary>Sets the partitions of a store that is not in use yet. It must have all their rows, and no others.</summary>
    public void Widen(Partitions held)
    {
        Write(held, hasLeftovers: false);
        _bits = held.Bits;
        if (held == Partitions.All && folder is not null)
        {
            StoreFormat.MarkFull(folder);
        }
    }

    private void Write(Partitions held, bool hasLeftovers)
    {
        if (folder is not null)
        {
            StoreFormat.Mark(folder, StoreFormat.Current);
        }

        byte[] row = [.. new byte[sizeof(ulong)], hasLeftovers ? (byte)1 : (byte)0];
        BinaryPrimitives.WriteUInt64LittleEndian(row, held.Bits);
        _rows.Put(Key, row);
        _hasLeftovers = hasLeftovers;
        Volatile.Write(ref _recorded, held.Bits);
    }
}
