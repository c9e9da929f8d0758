namespace Redoubt.Control.History;

/// <summary>The value of <c>-o</c>.</summary>
public enum HistoryOutput
{
    Table,

    Json,

    /// <summary>A script for psql.</summary>
    Sql,
}
