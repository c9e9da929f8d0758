using System.Diagnostics;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// Decides how many shipments may await the quorum, and whether PostgreSQL's flushes overlap (docs/decisions/0214). A round costs CPU time
/// in every copy, so several are worth it only if a round mostly waits for the network or a disk.
/// </summary>
/// <remarks>One caller at a time may report. The properties can be read by any thread.</remarks>
/// <param name="setting">A fixed limit, where 1 also keeps flushes from overlapping, or <see cref="Automatic"/>.</param>
internal sealed class RoundLimit(int setting)
{
    /// <summary>The setting that chooses the limit by the duration of the quickest recent round.</summary>
    public const int Automatic = 0;

    private const int WithoutOverlap = 2;

    /// <summary>In effect no limit: a copy that falls behind makes one write of all that has arrived.</summary>
    private const int WithOverlap = 256;

    /// <summary>Flushes overlap if even the quickest round takes this long. A quicker round is mostly CPU time.</summary>
    private static readonly TimeSpan WorthOverlapping = TimeSpan.FromMilliseconds(0.8);

    /// <summary>The quickest round counts for one or two of these. A busy machine makes most rounds slow, but seldom all.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private TimeSpan _quickest = TimeSpan.MaxValue;
    private TimeSpan _quickestBefore = TimeSpan.MaxValue;
    private long _periodBegan;
    private volatile bool _overlaps = setting > 1;

    /// <summary>Further WAL is batched while this many shipments await the quorum.</summary>
    public int Shipments => setting switch
    {
        Automatic => _overlaps ? WithOverlap : WithoutOverlap,
        _ => setting,
    };

    /// <summary>Whether a flush lets the next one begin while it waits for the quorum.</summary>
    public bool Overlaps => _overlaps;

    /// <summary>Records that a shipment has reached the quorum. Both times are <see cref="Stopwatch"/> timestamps.</summary>
    public void Report(long framedAt, long now)
    {
        if (setting != Automatic)
        {
            return;
        }

        if (Stopwatch.GetElapsedTime(_periodBegan, now) > Period)
        {
            _quickestBefore = _quickest;
            _quickest = TimeSpan.MaxValue;
            _periodBegan = now;
        }

        _quickest = Shorter(_quickest, Stopwatch.GetElapsedTime(framedAt, now));
        _overlaps = Shorter(_quickest, _quickestBefore) >= WorthOverlapping;
    }

    private static TimeSpan Shorter(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
