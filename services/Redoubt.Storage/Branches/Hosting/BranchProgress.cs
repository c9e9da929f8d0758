using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Detects a branch whose background work is stuck and would keep it open forever. Not thread-safe.</summary>
internal sealed class BranchProgress
{
    /// <summary>Work that shows no progress gets so many times <see cref="NodeOptions.BranchLinger"/>.</summary>
    private const int StuckLingers = 4;

    /// <summary>The timeout during a garbage collector's walk, which shows no progress.</summary>
    private static readonly TimeSpan LongestWalk = TimeSpan.FromHours(6);

    private double _seen = -1;
    private long _movedAt;

    /// <summary>True once its WAL has been trimmed after its last writer.</summary>
    public bool IsTrimmed { get; set; }

    /// <param name="scrubs">Scrubbing counts as progress.</param>
    public bool IsStuck(VolumeHost volume, bool scrubs = false)
    {
        var time = volume.Options.Time;
        double now = volume.Segments.Sum(s => s.Metrics.WorkDone + (scrubs ? s.Metrics.ScrubbedBytes : 0));
        if (now != _seen)
        {
            (_seen, _movedAt) = (now, time.GetTimestamp());
        }

        var timeout = volume.Segments.Exists(static s => s.IsCollecting) ? LongestWalk : volume.Options.Node.BranchLinger * StuckLingers;
        return time.GetElapsedTime(_movedAt) > timeout;
    }
}
