using Redoubt.History.Rows;

namespace Redoubt.History.Diff;

/// <summary>How many rows differ.</summary>
internal readonly record struct RowCounts(long Inserted, long Updated, long Deleted)
{
    public long All => Inserted + Updated + Deleted;

    public static string Operation(RowChange row) => row switch
    {
        { Before: null } => "insert",
        { After: null } => "delete",
        _ => "update",
    };

    public RowCounts With(RowChange row) => row switch
    {
        { Before: null } => this with { Inserted = Inserted + 1 },
        { After: null } => this with { Deleted = Deleted + 1 },
        _ => this with { Updated = Updated + 1 },
    };

    public override string ToString() => $"{Inserted} inserted, {Updated} updated, {Deleted} deleted";
}
