namespace Redoubt.Compute.Sampling;

internal static partial class SamplingLog
{
    [LoggerMessage(5600, LogLevel.Warning, "The load history has a gap, because sessions cannot be sampled: {Reason}")]
    public static partial void SamplingFailed(this ILogger logger, string reason);

    [LoggerMessage(5601, LogLevel.Warning, "The load history may have a gap: {Reason}")]
    public static partial void SamplesRefused(this ILogger logger, string reason);
}
