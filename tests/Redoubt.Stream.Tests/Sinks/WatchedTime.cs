using System.Threading.Channels;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>A clock that stands still but for <see cref="AdvanceAsync"/>, and cannot run ahead of a reader on a busy machine.</summary>
internal sealed class WatchedTime : TimeProvider
{
    /// <summary>The Kafka client reads the clock at most twice in a slice of its wait, so that a whole slice lies among these.</summary>
    private const int Readings = 4;

    private readonly Channel<long> _read = Channel.CreateUnbounded<long>();
    private long _now;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        long now = Volatile.Read(ref _now);
        _read.Writer.TryWrite(now);
        return now;
    }

    /// <summary>Moves the clock, and completes when the new time has been read several times.</summary>
    public async Task AdvanceAsync(TimeSpan step, CancellationToken cancellation)
    {
        long now = Interlocked.Add(ref _now, step.Ticks);
        for (int seen = 0; seen < Readings;)
        {
            seen += await _read.Reader.ReadAsync(cancellation) >= now ? 1 : 0;
        }
    }
}
