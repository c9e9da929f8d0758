using Redoubt.Wal;

namespace Redoubt.Streaming.Status;

/// <summary>
/// Measures the age of the oldest WAL that a stream has not processed. Without a decoder no commit times are known, so it samples the end
/// of the WAL over time. Not thread-safe.
/// </summary>
internal sealed class LagClock
{
    private const int MostSamples = 4096;

    private List<(Lsn End, DateTimeOffset At)> _samples = [];
    private Lsn _done;

    /// <summary>Commit time of the oldest transaction that is decoded and not in the destination.</summary>
    public DateTimeOffset? OldestCommit { get; set; }

    public void SawEnd(Lsn end, DateTimeOffset now)
    {
        if (end <= (_samples.Count > 0 ? _samples[^1].End : _done))
        {
            return;
        }

        if (_samples.Count == MostSamples)
        {
            _samples = [.. _samples.Where((_, i) => i % 2 == 0)];
        }

        _samples.Add((end, now));
    }

    /// <summary>Records that the destination has every commit before <paramref name="lsn"/>.</summary>
    public void Reached(Lsn lsn)
    {
        _done = lsn > _done ? lsn : _done;
        int first = _samples.FindIndex(sample => sample.End > _done);
        _samples.RemoveRange(0, first < 0 ? _samples.Count : first);
    }

    public double SecondsAt(DateTimeOffset now) =>
        Math.Max(0, Math.Max((now - OldestCommit)?.TotalSeconds ?? 0, _samples.Count > 0 ? (now - _samples[0].At).TotalSeconds : 0));
}
