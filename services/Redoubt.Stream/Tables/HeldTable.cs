using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tables;

/// <summary>A table that gets no snapshot until somebody repairs it. Its changes go out, but may not add up to its rows.</summary>
/// <param name="Reason">One of <see cref="StreamReasons"/>, or <see cref="ChangesMissed"/>.</param>
/// <param name="Message">What is wrong, and what to do.</param>
internal sealed record HeldTable(SqlTableName Name, string Reason, string Message)
{
    /// <summary>It has a gap from a state of format 2 or less, and a snapshot without a truncate event would leave deleted rows.</summary>
    public const string ChangesMissed = "ChangesMissed";
}
