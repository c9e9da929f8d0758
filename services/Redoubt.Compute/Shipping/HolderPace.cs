namespace Redoubt.Compute.Shipping;

/// <summary>
/// Decides when the writer should wait for one holder of pages. A write quorum is only sure to include one holder of each shard, so a heavy
/// load would leave the others behind until they are stale. No I/O; not thread-safe.
/// </summary>
internal sealed class HolderPace
{
    /// <summary>The bytes of WAL by which a holder may lag.</summary>
    public const ulong UsualLag = 32 << 20;

    /// <summary>A holder that has applied nothing for this long is being repaired, and is not waited for.</summary>
    public const int StalledAfterMs = 2_000;
    private const ulong Slack = 8 << 20;
    private ulong _applied;
    private long _movedAt = long.MinValue / 2;
    private ulong _allowed = UsualLag;

    /// <summary>True while the holder advances but falls further behind. One that has been away must only keep its distance.</summary>
    /// <param name="applied">The LSN that the holder has applied; null if it is not connected, or holds no pages.</param>
    /// <param name="nowMs">A steady clock.</param>
    public bool HoldsBack(ulong vdl, ulong? applied, long nowMs)
    {
        if (applied is not { } now)
        {
            _allowed = ulong.MaxValue;
            _movedAt = long.MinValue / 2;
            return false;
        }

        _movedAt = now > _applied ? nowMs : _movedAt;
        _applied = now;
        ulong lag = vdl - Math.Min(vdl, now);
        _allowed = Math.Max(UsualLag, nowMs - _movedAt > StalledAfterMs ? lag + Slack : Math.Min(_allowed, lag + Slack));
        return lag > _allowed;
    }
}
