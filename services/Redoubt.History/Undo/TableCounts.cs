using Redoubt.History.Scripts;

namespace Redoubt.History.Undo;

/// <summary>The numbers of rows that an undo inserts, updates and deletes in one table.</summary>
internal sealed record TableCounts(TableChanges Changes, long Inserts, long Updates, long Deletes)
{
    public override string ToString() => $"{Changes.Target.Table.Display}: insert {Inserts}, update {Updates}, delete {Deletes}";
}
