namespace Redoubt.Compute.Warming;

internal static partial class WarmingLog
{
    [LoggerMessage(
        5070, LogLevel.Information, "Cache warming cached {Pages} pages in {Ms} ms; {Left} did not fit, {Unavailable} were unavailable")]
    public static partial void Warmed(this ILogger logger, long pages, long ms, long left, long unavailable);

    [LoggerMessage(5071, LogLevel.Warning, "A stored working set list is ignored: {Reason}")]
    public static partial void WorkingSetIgnored(this ILogger logger, string reason);

    [LoggerMessage(5072, LogLevel.Warning, "Cache warming has stopped, and pages are fetched when they are read: {Reason}")]
    public static partial void WarmingFailed(this ILogger logger, string reason);
}
