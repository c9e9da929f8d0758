using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>The catalog's log messages. The process that took the request writes them.</summary>
internal static partial class CatalogLog
{
    [LoggerMessage(1420, LogLevel.Information, "branch '{Name}' is volume {Volume}, from {At} of volume {Parent}")]
    public static partial void BranchCreated(this ILogger log, string name, string volume, Lsn at, string parent);

    [LoggerMessage(1421, LogLevel.Information, "branch '{Name}' (volume {Volume}) is deleted")]
    public static partial void BranchDeleted(this ILogger log, string name, string volume);

    [LoggerMessage(1422, LogLevel.Information, "branch '{Name}' (volume {Volume}) has expired")]
    public static partial void BranchExpired(this ILogger log, string name, string volume);

    [LoggerMessage(1423, LogLevel.Information, "deleted branch '{Name}' (volume {Volume}) has no children: its data is removed")]
    public static partial void BranchReaped(this ILogger log, string name, string volume);

    [LoggerMessage(1424, LogLevel.Information, "the unfinished branch '{Name}' (volume {Volume}) is {Outcome}")]
    public static partial void BranchSettled(this ILogger log, string name, string volume, string outcome);
}
