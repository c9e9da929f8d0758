using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Keeps for each page of a store an LSN at or above its last applied change. Pages share slots, which can only make a page look
/// changed. One thread writes it, before it publishes the change as applied.
/// </summary>
internal sealed class ChangeStamps
{
    private const int SlotBits = 15;

    /// <summary>After <see cref="ReleaseMemory"/>, all pages share one.</summary>
    private volatile ulong[] _slots = new ulong[1 << SlotBits];

    /// <summary>Records that any page may have changed up to an LSN.</summary>
    public void StampAll(ulong lsn) => Array.Fill(_slots, lsn);

    /// <summary>Shrinks the table to one slot with the highest LSN. Only the writing thread may call it.</summary>
    public void ReleaseMemory() => _slots = [_slots.Max()];

    public void Stamp(in PageKey key, ulong lsn)
    {
        if (_slots is [var all])
        {
            _slots = [.. Enumerable.Repeat(all, 1 << SlotBits)];
        }

        ref ulong slot = ref SlotOf(key);
        Volatile.Write(ref slot, Math.Max(slot, lsn));
    }

    public ulong Of(in PageKey key) => Volatile.Read(ref SlotOf(key));

    private ref ulong SlotOf(in PageKey key)
    {
        ulong mixed = (((ulong)(key.Rel.RelNumber + key.Rel.DbOid) << 32) | key.Block) + ((ulong)key.Fork << 27);
        ulong[] slots = _slots;
        return ref slots[(int)((mixed * 0x9E3779B97F4A7C15) >> (64 - SlotBits)) & (slots.Length - 1)];
    }
}
