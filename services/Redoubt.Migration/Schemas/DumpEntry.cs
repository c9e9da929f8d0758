using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Control.Branches;

namespace Redoubt.Migration.Schemas;

/// <summary>The statements that <c>pg_dump</c> writes for one entry of its table of contents.</summary>
/// <param name="Type">pg_dump's type of the entry, such as <c>VIEW</c>, or <see cref="Setting"/>.</param>
/// <param name="Schema">The schema's name, unquoted.</param>
/// <param name="Tag">pg_dump's name for it, unquoted.</param>
internal sealed partial record DumpEntry(string Type, string Schema, string Tag)
{
    /// <summary>The type of a statement between the entries, which sets up the session.</summary>
    public const string Setting = "SET";

    public List<string> Statements { get; } = [];

    /// <summary>The object that it creates or completes, in the dumped database; zeros when there is none.</summary>
    public (uint Class, uint Id) Address { get; set; }

    /// <summary>The name by which the user skips the entry, such as <c>view public.buyers</c>.</summary>
    public string Name { get; set; } = "";

    /// <summary>The <c>search_path</c> under which it finds its operators; empty when it needs none.</summary>
    public string Path { get; set; } = "";

    public bool IsNote => Type is "COMMENT" or "SECURITY LABEL";

    public bool IsOfDatabase => (IsNote ? Tag : Type).StartsWith("DATABASE", StringComparison.Ordinal);

    /// <summary>Whether it has no OID of its own, and is tagged with its relation's name.</summary>
    public bool IsOfRelation => Type is "TABLE ATTACH" or "INDEX ATTACH" or "SEQUENCE OWNED BY" or "ROW SECURITY";

    /// <summary>Splits a plain dump that was made with <c>--verbose</c>.</summary>
    public static List<DumpEntry> Parse(string dump)
    {
        string[] lines = dump.Split('\n');
        List<DumpEntry> entries = [];
        Dictionary<string, (uint, uint)> addresses = [];
        DumpEntry? current = null;
        int next = 0;
        foreach (var statement in ScriptText.ParseDump(dump))
        {
            // Only the lines between statements are pg_dump's: a function's body may look like a header.
            foreach (Match header in Header().Matches(string.Join('\n', lines[next..Math.Max(next, statement.Line - 1)])))
            {
                string Part(string name) => header.Groups[name].Value;
                uint Oid(string name) => uint.Parse(Part(name), CultureInfo.InvariantCulture);
                entries.Add(current = new DumpEntry(Part("type"), Part("schema"), Part("tag")));
                current.Address = addresses[Part("number")] =
                    Oid("class") == 0 ? addresses.GetValueOrDefault(current.IsNote ? Part("parent") : "") : (Oid("class"), Oid("oid"));
            }

            next = statement.Line + statement.Sql.AsSpan().Count('\n');
            if (current is null || SessionSetup().IsMatch(statement.Sql))
            {
                entries.Add(new DumpEntry(Setting, "", statement.Sql) { Statements = { statement.Sql } });
            }
            else
            {
                current.Statements.Add(statement.Sql);
            }
        }

        return entries;
    }

    [GeneratedRegex(
        @"^-- TOC entry (?<number>\d+) \(class (?<class>\d+) OID (?<oid>\d+)\)\n(?:-- Dependencies: (?<parent>\d+).*\n)?"
        + "-- Name: (?<tag>.*); Type: (?<type>[A-Z ]+); Schema: (?<schema>.*); Owner: ",
        RegexOptions.Multiline)]
    private static partial Regex Header();

    [GeneratedRegex(@"^(?:SET |SELECT pg_catalog\.set_config\()")]
    private static partial Regex SessionSetup();
}
