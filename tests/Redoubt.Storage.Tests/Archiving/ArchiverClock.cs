namespace Redoubt.Storage.Tests.Archiving;

/// <summary>
/// Skipped time that decides when the base archiver runs. The archiver reads the date once in every turn that has nothing to do, and
/// it is the only reader on the scheduler's blocking threads once the tenant is open.
/// </summary>
internal sealed class ArchiverClock(SkippedTime time) : TimeProvider
{
    private readonly object _gate = new();
    private bool _holds;
    private volatile bool _isHeld;
    private int _turns;

    /// <summary>How often the archiver has read the date.</summary>
    public int Turns => Volatile.Read(ref _turns);

    public override long TimestampFrequency => time.TimestampFrequency;

    public override long GetTimestamp() => time.GetTimestamp();

    public override DateTimeOffset GetUtcNow()
    {
        if (Thread.CurrentThread.Name == "blocking")
        {
            lock (_gate)
            {
                while (_isHeld = _holds)
                {
                    Monitor.Wait(_gate);
                }

                _turns++;
            }
        }

        return time.GetUtcNow();
    }

    /// <summary>Stops the archiver in its next turn.</summary>
    public Task HoldAsync()
    {
        lock (_gate)
        {
            _holds = true;
        }

        return Wait.UntilAsync("the base archiver's next turn", () => _isHeld);
    }

    public void Release()
    {
        lock (_gate)
        {
            _holds = false;
            Monitor.PulseAll(_gate);
        }
    }
}
