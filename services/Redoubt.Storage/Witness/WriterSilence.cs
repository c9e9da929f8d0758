namespace Redoubt.Storage.Witness;

/// <summary>
/// Measures how long a segment has heard nothing from a writer, which sends at least once a second. The operator takes it as proof that
/// the writer's lease has expired, so it never overstates: it starts with the process, and the first <see cref="LongestBatch"/> that the
/// segment spends on a batch (a slow or full disk) does not count. Thread-safe.
/// </summary>
internal sealed class WriterSilence(TimeProvider time)
{
    /// <summary>A live writer whose batch is stuck opens a new stream every 6 s. A full disk holds a dead one's for ever.</summary>
    public static readonly TimeSpan LongestBatch = TimeSpan.FromSeconds(10);

    private long _heardAt = time.GetTimestamp();
    private long _newestBatchAt;
    private int _batches;

    public TimeSpan Duration
    {
        get
        {
            // In this order, because a batch that ends is heard before it is counted out.
            var busy = Volatile.Read(ref _batches) > 0 ? time.GetElapsedTime(Volatile.Read(ref _newestBatchAt)) : TimeSpan.MaxValue;
            var silent = time.GetElapsedTime(Volatile.Read(ref _heardAt));
            return TimeSpan.FromTicks(Math.Max(0, Math.Min(silent.Ticks, (busy - LongestBatch).Ticks)));
        }
    }

    /// <summary>A writer got an epoch, had it confirmed, or opened its stream.</summary>
    public void Heard() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    /// <summary>Bytes of a writer have arrived; it counts as heard until the result is disposed of.</summary>
    public Batch Serve()
    {
        Volatile.Write(ref _newestBatchAt, time.GetTimestamp());
        Interlocked.Increment(ref _batches);
        return new Batch(this);
    }

    public readonly struct Batch(WriterSilence silence) : IDisposable
    {
        public void Dispose()
        {
            silence.Heard();
            Interlocked.Decrement(ref silence._batches);
        }
    }
}
