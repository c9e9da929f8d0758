using Redoubt.History.Scripts;

namespace Redoubt.History.Undo;

/// <summary>What the undo does to one table.</summary>
internal sealed record TableCounts(TableChanges Changes, long Inserts, long Updates, long Deletes)
{
    /// <summary>For people.</summary>
    public override string ToString() => $"{Changes.Target.Table.Display}: insert {Inserts}, update {Updates}, delete {Deletes}";
}
