namespace Redoubt.Control.Values;

/// <summary>Time as PostgreSQL counts it: microseconds since 2000, in UTC.</summary>
internal static class PostgresClock
{
    private static readonly DateTimeOffset Epoch = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static long Now => Of(DateTimeOffset.UtcNow);

    /// <summary>Rounded down.</summary>
    public static long Of(DateTimeOffset time) => (time - Epoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
