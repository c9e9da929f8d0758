namespace Redoubt.Control.History;

/// <summary>The value of <c>-o</c>.</summary>
public enum HistoryOutput
{
    /// <summary>For people.</summary>
    Table,

    /// <summary>One JSON document.</summary>
    Json,

    /// <summary>A script for psql.</summary>
    Sql,
}
