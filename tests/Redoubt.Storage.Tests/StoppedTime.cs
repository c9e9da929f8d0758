namespace Redoubt.Storage.Tests;

/// <summary>A steady clock on which time passes only when it is skipped.</summary>
internal sealed class StoppedTime : TimeProvider
{
    private long _now = TimeSpan.TicksPerDay;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _now);

    public void Skip(TimeSpan time) => Interlocked.Add(ref _now, time.Ticks);
}
