namespace Redoubt.Storage.Branches.Members;

/// <summary>Log messages about membership in branches.</summary>
internal static partial class MembersLog
{
    [LoggerMessage(430, LogLevel.Warning, "group {Group}: the folder of branch {Volume} is lost; it is rebuilt from the other copies")]
    public static partial void BranchFolderLost(this ILogger log, int group, string volume);

    [LoggerMessage(431, LogLevel.Information, "group {Group}: joined {Count} branch(es) that have never been opened")]
    public static partial void JoinedUnopened(this ILogger log, int group, int count);
}
