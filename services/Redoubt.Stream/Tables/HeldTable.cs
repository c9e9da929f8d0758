using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tables;

/// <summary>A table whose consumers get no events until somebody repairs it. It then gets a snapshot, as a new table does.</summary>
/// <param name="Name">With its schema.</param>
/// <param name="Reason">One of <see cref="StreamReasons"/>, or <see cref="ChangesMissed"/>.</param>
/// <param name="Message">What is wrong, and what to do.</param>
internal sealed record HeldTable(SqlTableName Name, string Reason, string Message)
{
    /// <summary>It can be published, but a snapshot without a truncate event would leave consumers with deleted rows.</summary>
    public const string ChangesMissed = "ChangesMissed";
}
