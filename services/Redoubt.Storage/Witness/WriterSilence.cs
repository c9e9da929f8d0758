namespace Redoubt.Storage.Witness;

/// <summary>
/// Measures how long a segment has heard nothing from its writer, which sends at least once a second. The operator takes that as proof that
/// the writer's lease has expired, so the measure never overstates. It begins with the process. The time that the segment itself spends on
/// a batch, as on a slow or full disk, does not count, up to <see cref="LongestBatch"/>. Thread-safe.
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
            // The batches are read first. A batch that ends updates the time before it lowers the count, so one of the two reads sees it.
            var busy = Volatile.Read(ref _batches) > 0 ? time.GetElapsedTime(Volatile.Read(ref _newestBatchAt)) : TimeSpan.MaxValue;
            var silent = time.GetElapsedTime(Volatile.Read(ref _heardAt));
            return TimeSpan.FromTicks(Math.Max(0, Math.Min(silent.Ticks, (busy - LongestBatch).Ticks)));
        }
    }

    /// <summary>Notes that a writer has got an epoch, has had it confirmed, or has opened its stream.</summary>
    public void Heard() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    /// <summary>Notes that a writer's batch has arrived. The writer counts as heard until the result is disposed.</summary>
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
