using Redoubt.Control.Status;

namespace Redoubt.Operator.Reconcile;

/// <summary>Estimates how fast a storage volume fills, from its reports of the last ten minutes.</summary>
public sealed class FillRate
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ShortestWindow = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan LongestWindow = TimeSpan.FromMinutes(10);
    private readonly List<(DateTimeOffset At, long Used)> _samples = [];

    /// <summary>The rate in the slower half of the window, so that one merge or load is no trend; null while little is known.</summary>
    public double? BytesPerSecond { get; private set; }

    /// <summary>Takes a sample. History is left out of it, because it gives way to data.</summary>
    public void Note(DiskReport? disk, DateTimeOffset now, long historyBytes = 0)
    {
        if (disk is null || (_samples.Count > 0 && now - _samples[^1].At < Period))
        {
            return;
        }

        _samples.RemoveAll(sample => now - sample.At > LongestWindow);
        _samples.Add((now, disk.Total - disk.Free - historyBytes));
        int middle = _samples.Count / 2;
        BytesPerSecond = _samples.Count < 3 || now - _samples[0].At < ShortestWindow
            ? null
            : Math.Min(Between(0, middle), Between(middle, _samples.Count - 1));
    }

    private double Between(int from, int to) =>
        (_samples[to].Used - _samples[from].Used) / (_samples[to].At - _samples[from].At).TotalSeconds;
}
