namespace Redoubt.Compute.Shipping;

/// <summary>
/// Says when the writer should wait for one holder of pages. A write quorum has only one holder of each shard for certain, so a load
/// alone would leave the others behind until they are stale. No I/O; not thread-safe.
/// </summary>
internal sealed class HolderPace
{
    /// <summary>A holder may be so much WAL behind (bytes).</summary>
    public const ulong UsualLag = 32 << 20;

    /// <summary>One that has applied nothing for so long is being repaired, and is not waited for.</summary>
    public const int StalledAfterMs = 2_000;
    private const ulong Slack = 8 << 20;
    private ulong _applied;
    private long _movedAt = long.MinValue / 2;
    private ulong _allowed = UsualLag;

    /// <summary>True while it advances and falls further behind. One that has been away only must not lose ground.</summary>
    /// <param name="applied">By the holder; null: it is not connected, or no holder.</param>
    /// <param name="nowMs">A steady clock.</param>
    public bool HoldsBack(ulong vdl, ulong? applied, long nowMs)
    {
        if (applied is not { } now)
        {
            (_allowed, _movedAt) = (ulong.MaxValue, long.MinValue / 2);
            return false;
        }

        (_applied, _movedAt) = (now, now > _applied ? nowMs : _movedAt);
        ulong lag = vdl - Math.Min(vdl, now);
        _allowed = Math.Max(UsualLag, nowMs - _movedAt > StalledAfterMs ? lag + Slack : Math.Min(_allowed, lag + Slack));
        return lag > _allowed;
    }
}
