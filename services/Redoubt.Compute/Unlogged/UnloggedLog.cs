namespace Redoubt.Compute.Unlogged;

internal static partial class UnloggedLog
{
    [LoggerMessage(5052, LogLevel.Information, "Unlogged tables are saved to storage: {Bytes} bytes had changed")]
    public static partial void UnloggedSaved(this ILogger logger, long bytes);

    [LoggerMessage(5053, LogLevel.Warning, "Unlogged tables are not saved to storage, and would be empty on another disk: {Reason}")]
    public static partial void UnloggedNotSaved(this ILogger logger, string reason);

    [LoggerMessage(5054, LogLevel.Warning, "Unlogged tables are empty, as after a crash: {Reason}")]
    public static partial void UnloggedNotRestored(this ILogger logger, string reason);
}
