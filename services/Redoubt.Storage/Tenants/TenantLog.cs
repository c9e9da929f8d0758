namespace Redoubt.Storage.Tenants;

internal static partial class TenantLog
{
    [LoggerMessage(900, LogLevel.Error, "cannot be opened: {Reason}")]
    public static partial void TenantBroken(this ILogger log, string reason);
}
