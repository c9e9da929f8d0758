using System.Diagnostics;

namespace Redoubt.Compute.Pages;

/// <summary>How fast a segment has been answering, and how many questions it has now. A race loses at most a sample.</summary>
public sealed class SegmentLatency
{
    /// <summary>Reads between two trials of a segment that is passed over. The number doubles with each trial.</summary>
    private const int FirstTrialAfter = 4, LastTrialAfter = 1024;

    private double _milliseconds = 1;
    private double _fastest = double.PositiveInfinity;
    private int _busy;
    private int _passedOver;
    private volatile int _trialAfter = FirstTrialAfter;
    private volatile bool _isOnTrial;
    private volatile bool _hasMissed;

    /// <summary>Smaller is better: expected time of one more question.</summary>
    public double Score => Volatile.Read(ref _milliseconds) * (1 + Volatile.Read(ref _busy));

    /// <summary>Recent time of an answer, ms.</summary>
    public double Milliseconds => Volatile.Read(ref _milliseconds);

    /// <summary>Its fastest answer, ms, which tells its distance. An error resets it, because the copy may have moved.</summary>
    internal double Fastest => Volatile.Read(ref _fastest);

    /// <summary>How long its recent requests have waited for its disk, as its last answer reported: the mean, ms.</summary>
    internal double DiskMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Its last question has ended without its answer.</summary>
    internal bool HasMissed => _hasMissed;

    public long Begin()
    {
        if (Interlocked.Exchange(ref _passedOver, 0) >= _trialAfter)
        {
            (_trialAfter, _isOnTrial) = (Math.Min(2 * _trialAfter, LastTrialAfter), true);
        }

        Interlocked.Increment(ref _busy);
        return Stopwatch.GetTimestamp();
    }

    public void End(long began, ReadOutcome outcome) => EndAfter(Stopwatch.GetElapsedTime(began).TotalMilliseconds, outcome);

    internal void EndAfter(double milliseconds, ReadOutcome outcome)
    {
        Interlocked.Decrement(ref _busy);
        if (outcome != ReadOutcome.Overtaken)
        {
            Volatile.Write(ref _fastest, outcome == ReadOutcome.Answered ? Math.Min(Fastest, milliseconds) : double.PositiveInfinity);
        }

        // An error makes it look slow for a while, so that others are asked first. A trial replaces an average that is old.
        double took = outcome == ReadOutcome.Failed ? Math.Max(milliseconds, 100) : milliseconds;
        Volatile.Write(ref _milliseconds, _isOnTrial ? took : (0.8 * Milliseconds) + (0.2 * took));
        (_isOnTrial, _hasMissed) = (false, outcome != ReadOutcome.Answered);
    }

    internal void Prefer() => (_passedOver, _trialAfter) = (0, FirstTrialAfter);

    /// <returns>Whether it is due for a trial. It stays so until it is asked.</returns>
    internal bool PassOver() => Volatile.Read(ref _passedOver) >= _trialAfter || Interlocked.Increment(ref _passedOver) >= _trialAfter;
}
