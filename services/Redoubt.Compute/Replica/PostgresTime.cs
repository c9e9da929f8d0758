namespace Redoubt.Compute.Replica;

/// <summary><c>TimestampTz</c> (datatype/timestamp.h): microseconds since 2000 began.</summary>
internal static class PostgresTime
{
    private static readonly DateTimeOffset Epoch = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static long Now => Control.Values.PostgresClock.Now;

    public static DateTimeOffset Of(long timestamp) => Epoch.AddTicks(timestamp * TimeSpan.TicksPerMicrosecond);
}
