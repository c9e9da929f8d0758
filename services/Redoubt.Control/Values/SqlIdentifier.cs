namespace Redoubt.Control.Values;

/// <summary>Writes a name as SQL does.</summary>
public static class SqlIdentifier
{
    /// <summary>For people and for options that take a name. It is not for statements, because a keyword gets no quotes.</summary>
    public static string QuoteIfNeeded(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_')
            ? name : Redoubt.Postgres.Quote.Name(name);
}
