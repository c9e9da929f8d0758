using Redoubt.Control.Peers;
using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Segments;

/// <summary>Whether the applied WAL has handed the volume's writes to a peer. Asking again does not open a parked store.</summary>
internal sealed class StoredTerm(StoreSlot slot, string volume)
{
    private volatile Reading? _last;

    /// <summary>True if the WAL is applied up to an LSN, and does not demote the volume.</summary>
    public bool TakesWritesAt(ulong lsn)
    {
        using var lease = slot.Acquire();
        ulong applied = lease.Store.ReadApplied();
        var last = _last;
        if (last?.Applied != applied)
        {
            byte[]? file = lease.Store.Newest(StoreKeys.SmallFile, StoreKeys.PathName(TermRecord.Path), ulong.MaxValue, out _);
            _last = last = new Reading(applied, file is [1, ..] && TermRecord.Parse(file.AsSpan(1)).Demotes(volume));
        }

        return applied >= lsn && !last.IsDemoted;
    }

    private sealed record Reading(ulong Applied, bool IsDemoted);
}
