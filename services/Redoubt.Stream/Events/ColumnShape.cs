using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>A published column.</summary>
/// <param name="Type">How its values are written.</param>
/// <param name="IsKey">Whether it is in the events' key.</param>
internal sealed record ColumnShape(string Name, ColumnType Type, bool IsKey)
{
    /// <summary>Events list the columns by rising rank, and those of one rank in the table's order.</summary>
    public int Rank { get; init; }
}
