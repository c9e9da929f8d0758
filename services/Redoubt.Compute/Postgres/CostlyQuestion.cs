namespace Redoubt.Compute.Postgres;

/// <summary>Throttles a query whose cost grows with the number of tables, so that it takes only a share of the time.</summary>
internal sealed class CostlyQuestion(TimeProvider time)
{
    private const int PauseFactor = 20;

    /// <summary>Applies while nothing is written. The pause is finite, because statistics can arrive after their change.</summary>
    private const int IdlePauseFactor = 1000;

    private string? _answeredAt;
    private long _ended;
    private TimeSpan _cost;

    /// <summary>Makes the next call run the query.</summary>
    public void Reset() => _cost = TimeSpan.Zero;

    /// <param name="activity">A text that changes when anything is written.</param>
    /// <param name="ask">Runs the query and keeps its answer.</param>
    public async Task AskIfDueAsync(string activity, Func<Task> ask)
    {
        if (time.GetElapsedTime(_ended) < _cost * (activity == _answeredAt ? IdlePauseFactor : PauseFactor))
        {
            return;
        }

        long began = time.GetTimestamp();
        _answeredAt = null;
        try
        {
            await ask().ConfigureAwait(false);
            _answeredAt = activity;
        }
        finally
        {
            _ended = time.GetTimestamp();
            _cost = time.GetElapsedTime(began, _ended);
        }
    }
}
