namespace Redoubt.Compute.Upgrades;

internal static partial class UpgradeLog
{
    [LoggerMessage(LogLevel.Information, "Upgrade to PostgreSQL {Version}: {Stage}")]
    public static partial void UpgradeStage(this ILogger logger, int version, string stage);

    [LoggerMessage(LogLevel.Information, "The upgrade fetched {Pages} pages, and left {Holes} files unreadable")]
    public static partial void UpgradeFetched(this ILogger logger, long pages, int holes);

    [LoggerMessage(LogLevel.Error, "The upgrade has failed: {Reason}")]
    public static partial void UpgradeFailed(this ILogger logger, string reason);

    [LoggerMessage(LogLevel.Information, "Analyzed {Tables} tables in database {Database}, which lacked statistics after the upgrade")]
    public static partial void Analyzed(this ILogger logger, int tables, string database);

    [LoggerMessage(LogLevel.Warning, "Statistics may be missing after the upgrade; run ANALYZE: {Problem}")]
    public static partial void NotAnalyzed(this ILogger logger, string problem);
}
