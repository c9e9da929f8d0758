using System.Diagnostics;

namespace Redoubt.Shared;

/// <summary>The CPU time of one test, in seconds. Any thread may add to it.</summary>
internal sealed class CpuAccount
{
    private long _ownTicks, _sharedTicks;

    /// <summary>When the test began, as a <see cref="Stopwatch"/> timestamp.</summary>
    public long Began { get; } = Stopwatch.GetTimestamp();

    /// <summary>Used by the code that runs in the test's execution context, and by the processes that this code starts.</summary>
    public double Own => new TimeSpan(Volatile.Read(ref _ownTicks)).TotalSeconds;

    /// <summary>The test's share of what fixtures and the runtime used while it ran.</summary>
    public double Shared => new TimeSpan(Volatile.Read(ref _sharedTicks)).TotalSeconds;

    /// <summary>Whether the test has started a process.</summary>
    public bool HasForked { get; set; }

    /// <summary>Whether the test has ended. What it left running is shared from then on.</summary>
    public bool IsClosed { get; set; }

    public void AddOwn(double seconds) => Interlocked.Add(ref _ownTicks, (long)(seconds * TimeSpan.TicksPerSecond));

    public void AddShared(double seconds) => Interlocked.Add(ref _sharedTicks, (long)(seconds * TimeSpan.TicksPerSecond));
}
