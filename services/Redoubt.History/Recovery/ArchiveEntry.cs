using Redoubt.Control.Branches;
using Redoubt.History.Rows;

namespace Redoubt.History.Recovery;

/// <summary>One object in an archive of <c>pg_dump</c> (<c>TocEntry</c>).</summary>
/// <param name="Id">Its number in the archive.</param>
/// <param name="Object">Has no catalog if the entry only adds to others, as comments and grants do.</param>
/// <param name="Tag">Its name for people.</param>
/// <param name="Kind">Such as <c>FK CONSTRAINT</c>.</param>
/// <param name="Section">When it is restored (<c>teSection</c>).</param>
/// <param name="Definition">Its statements.</param>
/// <param name="Drop">The statement that drops it.</param>
/// <param name="Tablespace">Empty for the database's own.</param>
/// <param name="AccessMethod">A table's; otherwise empty.</param>
/// <param name="Owner">Not quoted.</param>
/// <param name="Needs">The entries that it depends on.</param>
internal sealed record ArchiveEntry(
    int Id, CatalogObject Object, string Tag, string Kind, int Section, string Definition, string Drop, string Tablespace,
    string AccessMethod, string Owner, IReadOnlyList<int> Needs)
{
    /// <summary>Comments, security labels and grants have no section.</summary>
    public const int NoSection = 1, BeforeRows = 2;

    /// <summary>Its definition, and the change of its owner.</summary>
    public List<string> Statements => HasOwner
        ? [.. ScriptText.SplitDump(Definition), $"ALTER {Drop.TrimEnd('\n', ';')["DROP ".Length..]} OWNER TO {SqlText.Name(Owner)}"]
        : [.. ScriptText.SplitDump(Definition)];

    /// <summary>For a person to run.</summary>
    public string Script => string.Join('\n', Statements.Select(statement => statement + ";"));

    /// <summary>An identity column's sequence follows its table, and has no statement that drops it.</summary>
    private bool HasOwner => Owner.Length > 0 && Drop.StartsWith($"DROP {Kind} ", StringComparison.Ordinal)
        && Kind is not ("INDEX" or "TRIGGER" or "RULE" or "POLICY" or "CAST" or "EXTENSION");

    /// <summary>It only adds to one of <paramref name="entries"/>.</summary>
    public bool AddsTo(IReadOnlySet<int> entries) => Object.Catalog == 0
        && (Kind.EndsWith(" ATTACH", StringComparison.Ordinal) ? Needs : Needs.Take(1)).Any(entries.Contains);
}
