using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Tables;

/// <summary>A table whose consumers get no events until somebody repairs it. It then gets a snapshot, as a new table does.</summary>
/// <param name="Name">With its schema.</param>
/// <param name="Reason">One of <see cref="StreamReasons"/>.</param>
/// <param name="Message">What is wrong, and what to do.</param>
internal sealed record HeldTable(SqlTableName Name, string Reason, string Message);
