using Redoubt.History.Rows;

namespace Redoubt.History.Diff;

/// <summary>How many rows differ.</summary>
internal readonly record struct RowCounts(long Inserted, long Updated, long Deleted)
{
    public long All => Inserted + Updated + Deleted;

    /// <summary><c>insert</c>, <c>update</c> or <c>delete</c>.</summary>
    public static string Operation(RowChange row) => row.Before is null ? "insert" : row.After is null ? "delete" : "update";

    public RowCounts With(RowChange row) =>
        row.Before is null ? this with { Inserted = Inserted + 1 }
        : row.After is null ? this with { Deleted = Deleted + 1 }
        : this with { Updated = Updated + 1 };

    public override string ToString() => $"{Inserted} inserted, {Updated} updated, {Deleted} deleted";
}
