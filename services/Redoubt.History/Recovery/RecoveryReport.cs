using Redoubt.Control.History;

namespace Redoubt.History.Recovery;

/// <summary>What a recovery has done, and what it has not.</summary>
internal sealed class RecoveryReport
{
    public RecoveryScope Scope { get; init; }

    /// <summary>The past name of the recovered table, schema or database; empty for several tables.</summary>
    public string Source { get; set; } = "";

    /// <summary>The name that the recovered schema or database has in the live cluster.</summary>
    public string Target { get; set; } = "";

    /// <summary>The created and the replaced tables. Partitions and inheritance children count with their parents.</summary>
    public List<RecoveredTable> Tables { get; } = [];

    public long Rows => Tables.Sum(table => table.Rows);

    /// <summary>The sentence that says how to return to the state before <c>--replace</c>.</summary>
    public string? WayBack { get; set; }

    /// <summary>The names of the other missing objects that were created too.</summary>
    public List<string> Recreated { get; } = [];

    /// <summary>Parts of the definitions that were not created.</summary>
    public List<Leftover> LeftOut { get; } = [];

    /// <summary>Objects that depended on the recovered ones and are still gone, in an order in which they can be created.</summary>
    public List<Leftover> Dependents { get; } = [];

    public List<string> Notes { get; } = [];

    /// <summary>Returns an action that rolls the report back to its present contents, and clears its tables.</summary>
    public Action Mark()
    {
        var (recreated, leftOut, dependents, notes) = (Recreated.Count, LeftOut.Count, Dependents.Count, Notes.Count);
        return () =>
        {
            Tables.Clear();
            Dependents.RemoveRange(dependents, Dependents.Count - dependents);
            Recreated.RemoveRange(recreated, Recreated.Count - recreated);
            LeftOut.RemoveRange(leftOut, LeftOut.Count - leftOut);
            Notes.RemoveRange(notes, Notes.Count - notes);
        };
    }

    /// <summary>Applies a conversion of the encoding to every text that may contain names from the database.</summary>
    public void Convert(Func<string, string> convert)
    {
        Source = convert(Source);
        Target = convert(Target);
        Replace(Tables, table => table with { Source = convert(table.Source), Table = convert(table.Table) });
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
