namespace Redoubt.History.Rows;

/// <summary>A column in one state.</summary>
/// <param name="Number">Its <c>attnum</c>, which identifies it across states.</param>
/// <param name="Name">The name without quotes.</param>
/// <param name="Type">The type as SQL, with its modifier, and with its schema unless that is <c>pg_catalog</c>.</param>
internal sealed record Column(int Number, string Name, string Type, uint TypeOid)
{
    /// <summary>Type OIDs, from catalog/pg_type.dat.</summary>
    private const uint Text = 25, Xml = 142, XmlArray = 143, Varchar = 1043;

    public string Sql => SqlText.Name(Name);

    /// <summary>Its <c>atttypmod</c>.</summary>
    public int TypeModifier { get; init; } = -1;

    /// <summary>Its type is of PostgreSQL's numeric category.</summary>
    public bool IsNumeric { get; init; }

    public bool IsNotNull { get; init; }

    /// <summary><c>attgenerated</c>: <c>s</c> stored, <c>v</c> virtual, 0 neither.</summary>
    public char Generated { get; init; }

    /// <summary><c>attidentity</c>: <c>a</c> always, <c>d</c> by default, 0 neither.</summary>
    public char Identity { get; init; }

    /// <summary>The default or the generation expression, as SQL.</summary>
    public string? Default { get; init; }

    /// <summary>The value in rows that are older than the column (<c>attmissingval</c>). A rewrite of the table forgets it.</summary>
    public string? Missing { get; init; }

    /// <summary>What else decides the text of stored bytes: each enum label and each composite's attributes, at any depth.</summary>
    public IReadOnlySet<string> TypeFacts { get; init; } = new HashSet<string>();

    /// <summary>The cast that gives a value's exact text. The output function of xml drops or rewrites a declaration.</summary>
    public string TextCast => TypeOid switch
    {
        Xml => "::pg_catalog.text",
        XmlArray => "::pg_catalog.text[]",
        _ => "",
    };

    /// <summary>Whether XML is nested in a domain or a composite, where <see cref="TextCast"/> cannot reach it.</summary>
    public bool HasNestedXml => TypeFacts.Contains("xml");

    /// <summary>Whether a change between the two types that needs no rewrite keeps each value's text.</summary>
    public bool HoldsAlike(Column other) => TypeOid == other.TypeOid || (TypeOid, other.TypeOid) is (Text or Varchar, Text or Varchar);

    /// <summary>Whether every stored value has the same text in the later state. A new enum label changes none.</summary>
    public bool ReadsAs(Column later) => TypeOid == later.TypeOid && TypeFacts.IsSubsetOf(later.TypeFacts);
}
