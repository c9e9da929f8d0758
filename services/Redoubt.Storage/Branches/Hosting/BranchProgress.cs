using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Tells a branch whose background work goes on from one that is stuck, and would stay open for ever. For one task.</summary>
internal sealed class BranchProgress
{
    /// <summary>Work that shows no progress gets so many times <see cref="NodeOptions.BranchLinger"/>.</summary>
    private const int Patience = 4;

    /// <summary>A walk of the collector shows none, so it gets this long.</summary>
    private static readonly TimeSpan LongestWalk = TimeSpan.FromHours(6);

    private double _seen = -1;
    private long _movedAt;

    /// <summary>True once its WAL has been trimmed after its last writer.</summary>
    public bool IsTrimmed { get; set; }

    /// <param name="volume">The open branch.</param>
    /// <param name="scrubs">Scrubbing counts as progress.</param>
    public bool IsStuck(VolumeHost volume, bool scrubs = false)
    {
        var time = volume.Options.Time;
        double now = volume.Segments.Sum(s => s.Metrics.WorkDone + (scrubs ? s.Metrics.ScrubbedBytes : 0));
        if (now != _seen)
        {
            (_seen, _movedAt) = (now, time.GetTimestamp());
        }

        var patience = volume.Segments.Exists(static s => s.IsCollecting) ? LongestWalk : volume.Options.Node.BranchLinger * Patience;
        return time.GetElapsedTime(_movedAt) > patience;
    }
}
