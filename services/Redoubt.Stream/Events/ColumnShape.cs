using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>A published column.</summary>
internal sealed record ColumnShape(string Name, ColumnType Type, bool IsKey)
{
    /// <summary>Events list the columns by rising rank, and those of one rank in the table's order.</summary>
    public int Rank { get; init; }
}
