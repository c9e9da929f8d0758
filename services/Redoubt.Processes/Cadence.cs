namespace Redoubt.Processes;

/// <summary>Aligns the pauses of periodic tasks, so that an idle process wakes once for all of them.</summary>
internal static class Cadence
{
    /// <summary>Ends at the next multiple of the period.</summary>
    public static Task WaitAsync(TimeSpan period, CancellationToken cancellation) => Task.Delay(Left(period), cancellation);

    /// <summary>The time until the next multiple of the period.</summary>
    public static TimeSpan Left(TimeSpan period) =>
        period - TimeSpan.FromMilliseconds(Environment.TickCount64 % (long)period.TotalMilliseconds);
}
