namespace Redoubt.Load.Statements;

/// <summary>What is stored for a session whose statement cannot be shown.</summary>
internal static class UnknownStatements
{
    /// <summary>It has <c>track_activities</c> off.</summary>
    public const string Untracked = "(not tracked)";

    /// <summary>Its transaction is aborted.</summary>
    public const string Failed = "(failed statement)";

    /// <summary>It runs a fast-path call.</summary>
    public const string FunctionCall = "(function call)";
}
