namespace Redoubt.Load.Statements;

/// <summary>The texts that are stored for a session whose statement cannot be shown.</summary>
internal static class UnknownStatements
{
    /// <summary>The session has <c>track_activities</c> off.</summary>
    public const string Untracked = "(not tracked)";

    /// <summary>The session's transaction is aborted.</summary>
    public const string Failed = "(failed statement)";

    /// <summary>The session runs a fast-path call.</summary>
    public const string FunctionCall = "(function call)";
}
