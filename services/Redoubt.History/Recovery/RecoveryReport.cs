namespace Redoubt.History.Recovery;

/// <summary>What a recovery has done, and what it has not.</summary>
internal sealed class RecoveryReport
{
    /// <summary>The table in the past state.</summary>
    public string Source { get; set; } = "";

    /// <summary>The live table that has the rows.</summary>
    public string Table { get; set; } = "";

    /// <summary>With those of partitions and inheritance children.</summary>
    public long Rows { get; set; }

    /// <summary>The rows that <c>--replace</c> has deleted; null if the table is new.</summary>
    public long? ReplacedRows { get; set; }

    /// <summary>How to reach the state before <c>--replace</c>.</summary>
    public string? WayBack { get; set; }

    /// <summary>Other objects that were missing, and that the table needs.</summary>
    public List<string> Recreated { get; } = [];

    /// <summary>Parts of the table's definition.</summary>
    public List<Leftover> LeftOut { get; } = [];

    /// <summary>Other objects that depended on the table and are gone, in an order in which they can be created.</summary>
    public List<Leftover> Dependents { get; } = [];

    /// <summary>Sentences.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The result forgets the rows and all else that is added from now on.</summary>
    public Action Mark()
    {
        var (rows, recreated, leftOut, notes) = (Rows, Recreated.Count, LeftOut.Count, Notes.Count);
        return () =>
        {
            Rows = rows;
            Recreated.RemoveRange(recreated, Recreated.Count - recreated);
            LeftOut.RemoveRange(leftOut, LeftOut.Count - leftOut);
            Notes.RemoveRange(notes, Notes.Count - notes);
        };
    }

    /// <summary>Changes every text that has names of the database.</summary>
    public void Convert(Func<string, string> convert)
    {
        (Source, Table) = (convert(Source), convert(Table));
        Replace(Recreated, convert);
        Replace(Notes, convert);
        Replace(LeftOut, Converted);
        Replace(Dependents, Converted);

        Leftover Converted(Leftover item) =>
            new(convert(item.Name), item.Sql is null ? null : convert(item.Sql), item.Reason is null ? null : convert(item.Reason));
    }

    private static void Replace<T>(List<T> items, Func<T, T> convert)
    {
        for (int i = 0; i < items.Count; i++)
        {
            items[i] = convert(items[i]);
        }
    }
}
