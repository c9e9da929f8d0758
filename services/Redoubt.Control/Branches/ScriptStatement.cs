namespace Redoubt.Control.Branches;

/// <summary>One statement of a script.</summary>
/// <param name="Line">Where it begins, from 1.</param>
/// <param name="Sql">Its text, without the semicolon.</param>
/// <param name="CopyData">The lines that follow <c>COPY … FROM stdin</c>; null for any other statement.</param>
public sealed record ScriptStatement(int Line, string Sql, string? CopyData)
{
    /// <summary>The line of an error position of PostgreSQL, which counts code points from 1.</summary>
    public int LineAt(int position) => Line + Sql.EnumerateRunes().Take(position - 1).Count(rune => rune.Value == '\n');
}
