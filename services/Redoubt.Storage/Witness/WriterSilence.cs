namespace Redoubt.Storage.Witness;

/// <summary>
/// How long a segment has heard nothing from a writer, which sends at least once a second. The operator takes it as proof that the
/// writer's lease has run out, so it never overstates: it starts with the process, and time that the segment spends on a batch (a slow
/// or full disk) does not count. Any thread may call it.
/// </summary>
internal sealed class WriterSilence(TimeProvider time)
{
    private long _heardAt = time.GetTimestamp();
    private int _batches;

    public TimeSpan Duration => Volatile.Read(ref _batches) > 0 ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _heardAt));

    /// <summary>A writer got an epoch, had it confirmed, or opened its stream.</summary>
    public void Heard() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    /// <summary>Bytes of a writer have arrived; it counts as heard until the result is disposed of.</summary>
    public Batch Serve()
    {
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
