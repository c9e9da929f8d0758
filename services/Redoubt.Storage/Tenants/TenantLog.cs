namespace Redoubt.Storage.Tenants;

internal static partial class TenantLog
{
    [LoggerMessage(900, LogLevel.Error, "cannot be opened: {Reason}")]
    public static partial void TenantBroken(this ILogger log, string reason);

    [LoggerMessage(901, LogLevel.Information, "{Name} of pool {Pool} has {Tenants} tenants, and listens on {Endpoint}, status on {Http}")]
    public static partial void NodeStarted(this ILogger log, string name, string pool, int tenants, string endpoint, string http);

    [LoggerMessage(902, LogLevel.Information, "volume {Volume}: placement {Placement} is deleted")]
    public static partial void TenantDeleted(this ILogger log, string volume, string placement);

    [LoggerMessage(903, LogLevel.Warning, "{Folder} is left as it is: {Reason}")]
    public static partial void FolderLeft(this ILogger log, string folder, string reason);

    [LoggerMessage(920, LogLevel.Error, "{Loss}: this copy is closed, and gets what it lacks from the others")]
    public static partial void FilesLost(this ILogger log, string loss);
}
