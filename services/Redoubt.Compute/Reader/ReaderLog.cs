using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

internal static partial class ReaderLog
{
    [LoggerMessage(3901, LogLevel.Information, "Waiting for a change stream's orders on {Socket}")]
    public static partial void ReaderListens(this ILogger logger, string socket);

    [LoggerMessage(3902, LogLevel.Warning, "The order to {Verb} has failed: {Problem}")]
    public static partial void OrderFailed(this ILogger logger, string verb, string problem);

    [LoggerMessage(3903, LogLevel.Information, "PostgreSQL for the order to {Verb} has ended: {Reason}")]
    public static partial void ReaderServerEnded(this ILogger logger, string verb, string reason);

    [LoggerMessage(3904, LogLevel.Information, "Pinned the volume at {Lsn} for {Slot}")]
    public static partial void StreamPinned(this ILogger logger, Lsn lsn, string slot);

    [LoggerMessage(3905, LogLevel.Warning, "The decoder cannot get the WAL at {Lsn}: {Problem}")]
    public static partial void DecoderLacksWal(this ILogger logger, Lsn lsn, string problem);
}
