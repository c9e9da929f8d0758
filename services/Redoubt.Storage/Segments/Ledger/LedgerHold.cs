namespace Redoubt.Storage.Segments.Ledger;

/// <summary>Holds the WAL that the writer's PostgreSQL counts as its own, and may have to read from here (docs/decisions/0292).</summary>
internal sealed class LedgerHold(LedgerState shared)
{
    private ulong _inForce;
    private (ulong From, ulong Scl)? _next;

    /// <summary>Stores a writer's hold durably, unless the copy obeys another epoch.</summary>
    /// <param name="from">The first LSN that stays; 0 releases the hold.</param>
    public void Set(ulong epoch, ulong from)
    {
        using var change = shared.Changes.EnterScope();
        var file = shared.File;
        if (file.Epoch == epoch && from != HeldFrom(file))
        {
            shared.Persist(file with { HeldWal = new HeldWal(epoch, from) });
        }
    }

    /// <summary>The first LSN that must stay; <see cref="ulong.MaxValue"/>: none. Only maintenance calls it.</summary>
    /// <param name="applied">By the page store, before the caller reads the slots' files there.</param>
    /// <param name="scl">The end of the chain.</param>
    public ulong NeededFrom(ulong applied, ulong scl)
    {
        var file = shared.File;
        ulong wanted = HeldFrom(file) is > 0 and var from ? from : ulong.MaxValue;
        if (file.HeldWal is null || wanted <= _inForce)
        {
            _next = null;
            _inForce = wanted;
            return wanted;
        }

        // A slot that was saved before the hold moved holds its WAL only once its record is applied. A truncation may shorten the chain.
        var next = _next ??= (wanted, scl);
        if (applied >= Math.Min(next.Scl, scl))
        {
            _next = null;
            _inForce = Math.Min(next.From, wanted);
        }

        return _inForce;
    }

    private static ulong HeldFrom(SegmentFile file) => file.HeldWal is { } held && held.Epoch == file.Epoch ? held.From : 0;
}
