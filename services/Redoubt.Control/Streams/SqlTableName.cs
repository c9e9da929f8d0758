using System.Diagnostics.CodeAnalysis;
using System.Text;
using Redoubt.Control.Values;
using Redoubt.Postgres;

namespace Redoubt.Control.Streams;

/// <summary>A table's schema and name as they are stored in the catalogs. The type parses and prints them in SQL's syntax.</summary>
/// <param name="Schema">The schema's name, without quotes.</param>
/// <param name="Name">The table's name, without quotes.</param>
public sealed record SqlTableName(string Schema, string Name)
{
    /// <summary>The schema of a name that gives none. A <c>search_path</c> could change, and with it the table that is published.</summary>
    public const string DefaultSchema = "public";

    /// <summary>NAMEDATALEN - 1 (<c>pg_config_manual.h</c>).</summary>
    public const int LongestIdentifierBytes = 63;

    /// <summary>Both parts in double quotes, for statements.</summary>
    public string Quoted => $"{Quote.Name(Schema)}.{Quote.Name(Name)}";

    /// <summary>Reads <c>NAME</c> or <c>SCHEMA.NAME</c>. Parts without double quotes are folded to lower case.</summary>
    /// <exception cref="FormatException">The text is no table name. The message is one sentence without a final period.</exception>
    public static SqlTableName Parse(string text)
    {
        int at = 0;
        var table = Read(text, ref at);
        if (at != text.Length)
        {
            throw Invalid(text, "it goes on after the name; put a name with such characters in double quotes");
        }

        return table;
    }

    /// <summary>Like <see cref="Parse"/>, but returns false if the text is not a table name.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out SqlTableName? table)
    {
        try
        {
            table = Parse(text);
            return true;
        }
        catch (FormatException)
        {
            table = null;
            return false;
        }
    }

    /// <summary>Reads one or more names with commas between them. A comma inside double quotes is part of a name.</summary>
    /// <exception cref="FormatException">An entry of the list is not a table name.</exception>
    public static IReadOnlyList<SqlTableName> ParseList(string text)
    {
        var tables = new List<SqlTableName>();
        for (int at = 0; ; at++)
        {
            tables.Add(Read(text, ref at));
            if (at == text.Length)
            {
                return tables;
            }

            if (text[at] != ',')
            {
                throw Invalid(
                    text, "it goes on after a name; separate tables by commas, and put a name with such characters in double quotes");
            }
        }
    }

    /// <summary>The name with its schema. A part is in double quotes only if <see cref="Parse"/> needs them.</summary>
    public override string ToString() => $"{SqlIdentifier.QuoteIfNeeded(Schema)}.{SqlIdentifier.QuoteIfNeeded(Name)}";

    private static SqlTableName Read(string text, ref int at)
    {
        string first = ReadPart(text, ref at);
        if (at == text.Length || text[at] != '.')
        {
            return new SqlTableName(DefaultSchema, first);
        }

        at++;
        string second = ReadPart(text, ref at);
        if (at < text.Length && text[at] == '.')
        {
            throw Invalid(text, "it has more than two parts; write SCHEMA.TABLE");
        }

        return new SqlTableName(first, second);
    }

    private static string ReadPart(string text, ref int at)
    {
        SkipSpace(text, ref at);
        string part = at < text.Length && text[at] == '"' ? ReadQuoted(text, ref at) : ReadPlain(text, ref at);
        SkipSpace(text, ref at);
        return part switch
        {
            "" => throw Invalid(text, "a name is missing; write TABLE or SCHEMA.TABLE"),
            _ when part.Contains('\0', StringComparison.Ordinal) => throw Invalid(text, "it has a NUL character"),
            _ when Encoding.UTF8.GetByteCount(part) > LongestIdentifierBytes =>
                throw Invalid(text, $"PostgreSQL's names have at most {LongestIdentifierBytes} bytes"),
            _ => part,
        };
    }

    private static string ReadQuoted(string text, ref int at)
    {
        var part = new StringBuilder();
        for (at++; at < text.Length; at++)
        {
            // A doubled quote stands for one quote, and a single one ends the name.
            if (text[at] == '"' && (++at == text.Length || text[at] != '"'))
            {
                return part.ToString();
            }

            part.Append(text[at]);
        }

        throw Invalid(text, "a double quote is not closed");
    }

    private static string ReadPlain(string text, ref int at)
    {
        var part = new StringBuilder();
        for (; at < text.Length && IsPlain(text[at], isFirst: part.Length == 0); at++)
        {
            part.Append(char.IsAsciiLetterUpper(text[at]) ? char.ToLowerInvariant(text[at]) : text[at]);
        }

        return part.Length == 0 && at < text.Length && text[at] is not ('.' or ',')
            ? throw Invalid(text, $"a name cannot begin with {UserText.Quote(text[at].ToString())} unless it is in double quotes")
            : part.ToString();
    }

    /// <summary><c>ident_start</c> and <c>ident_cont</c> of PostgreSQL's <c>scan.l</c>.</summary>
    private static bool IsPlain(char c, bool isFirst) =>
        char.IsAsciiLetter(c) || c == '_' || !char.IsAscii(c) || (!isFirst && (char.IsAsciiDigit(c) || c == '$'));

    private static void SkipSpace(string text, ref int at)
    {
        while (at < text.Length && text[at] is ' ' or '\t' or '\n' or '\r' or '\f')
        {
            at++;
        }
    }

    private static FormatException Invalid(string text, string why) => new($"{UserText.Quote(text)} is not a table name as in SQL: {why}");
}
