using Redoubt.Control.Branches;

namespace Redoubt.History.Schemas;

/// <summary>An entry of a <c>pg_dump</c> archive's table of contents (<c>TocEntry</c>).</summary>
/// <param name="Kind">Such as <c>TABLE</c> or <c>FK CONSTRAINT</c>.</param>
/// <param name="Schema">Its schema's name without quotes; empty if it has none.</param>
/// <param name="Tag">Its name. For a part of a table, such as a constraint, it begins with the table's name.</param>
/// <param name="Drop">The statement that drops it, or empty.</param>
/// <param name="Owner">Its owner's name without quotes, or empty.</param>
internal sealed record DumpEntry(string Kind, string Schema, string Tag, string Definition, string Drop, string Owner)
{
    /// <summary>Values of <c>teSection</c>. Comments, security labels and grants have no section.</summary>
    public const int NoSection = 1, BeforeRows = 2, AfterRows = 4;

    /// <summary>Its catalog's OID and its own. Both are 0 for grants, comments and the like.</summary>
    public (uint Catalog, uint Oid) Id { get; init; }

    /// <summary>Its dump ID, which identifies it only within its archive.</summary>
    public int Number { get; init; }

    /// <summary>The numbers of the entries that it depends on.</summary>
    public IReadOnlyList<int> Needs { get; init; } = [];

    /// <summary>Whether it is restored before or after the rows: one of the section constants above.</summary>
    public int Section { get; init; }

    /// <summary>Empty for the database's default tablespace.</summary>
    public string Tablespace { get; init; } = "";

    /// <summary>A table's access method; otherwise empty.</summary>
    public string AccessMethod { get; init; } = "";

    public bool FollowsRows => Section == AfterRows;

    /// <summary>Its tablespace and access method, which are not in <see cref="Definition"/>.</summary>
    public string Storage => $"{Tablespace} {AccessMethod}";

    /// <summary>How many earlier entries would have the same <see cref="Key"/> otherwise.</summary>
    public int Repeat { get; init; }

    /// <summary>Identifies it by name. <see cref="Drop"/> tells overloaded operators apart; an attached index has none.</summary>
    public (string, string, string, string, int) Key =>
        (Kind, Schema, Tag, Kind switch { "DEFAULT ACL" => Owner, "INDEX" => "", _ => Drop }, Repeat);

    public string Name => Schema.Length == 0 || Kind is "ACL" or "COMMENT" or "DEFAULT ACL" or "SECURITY LABEL"
        ? Tag + (Schema.Length == 0 ? "" : $" in {Schema}")
        : $"{Schema}.{Tag}";

    public string Subject => $"{Kind.ToLowerInvariant()} {Name}";

    /// <summary>An identity column's sequence, which <c>ALTER TABLE</c> creates.</summary>
    public bool IsIdentity => Kind == "SEQUENCE" && Definition.StartsWith("ALTER ", StringComparison.Ordinal);

    /// <summary>The definition without the statements that follow it, such as <c>CLUSTER ON</c> or <c>DISABLE TRIGGER</c>.</summary>
    public string FirstStatement => ScriptText.SplitDump(Definition).FirstOrDefault() ?? "";
}
