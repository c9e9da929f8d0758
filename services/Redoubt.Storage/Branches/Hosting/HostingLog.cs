namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Log messages about opening, closing and removing branches. A <see cref="BranchLogger"/> adds the name.</summary>
internal static partial class HostingLog
{
    [LoggerMessage(450, LogLevel.Information, "volume {Volume} is closed, with {Bytes} bytes on disk")]
    public static partial void BranchClosed(this ILogger log, string volume, long bytes);

    [LoggerMessage(451, LogLevel.Warning, "volume {Volume} cannot be opened now: {Error}")]
    public static partial void BranchNotOpened(this ILogger log, string volume, string error);

    [LoggerMessage(452, LogLevel.Error, "group {Group}: the folder is damaged, and is rebuilt from the other copies: {Error}")]
    public static partial void BranchDamaged(this ILogger log, int group, string error);

    [LoggerMessage(453, LogLevel.Information, "the folder of deleted branch {Volume} is removed")]
    public static partial void BranchRemoved(this ILogger log, string volume);

    [LoggerMessage(454, LogLevel.Warning, "maintenance of branches failed and is retried: {Error}")]
    public static partial void BranchUpkeepFailed(this ILogger log, string error);
}
