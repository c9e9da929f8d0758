namespace Redoubt.Compute.Branches;

internal static partial class BranchLog
{
    [LoggerMessage(LogLevel.Information, "Script {Id} has committed {Statements} statements in database {Database}")]
    public static partial void ScriptRan(this ILogger logger, string id, int statements, string database);

    [LoggerMessage(LogLevel.Warning, "Rolled back the inherited prepared transaction {Name}, because a script cannot see its rows")]
    public static partial void PreparedRolledBack(this ILogger logger, string name);

    [LoggerMessage(LogLevel.Error, "The branch stays closed: {Reason}")]
    public static partial void ScriptFailed(this ILogger logger, string reason);
}
