using System.Text.RegularExpressions;

namespace Redoubt.Control.Branches;

/// <summary>Parses and validates a branch's script. It runs as one transaction, so that a crash leaves all of it or nothing.</summary>
public static partial class ScriptText
{
    /// <summary>Why a script is refused, beginning with <c>line N:</c>; null when the script is accepted.</summary>
    public static string? Problem(string sql)
    {
        try
        {
            _ = Parse(sql);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    /// <summary>The statements to run. If the script begins with BEGIN and ends with COMMIT, those two are left out.</summary>
    /// <exception cref="FormatException">The script is refused; the message is <see cref="Problem"/>.</exception>
    public static IReadOnlyList<ScriptStatement> Parse(string sql)
    {
        var all = new ScriptLexer(sql).ReadAll();
        if (all is [(_, ["begin"] or ["begin", "work" or "transaction"] or ["start", "transaction"]), .., var last]
            && last.Words is ["commit" or "end"] or ["commit" or "end", "work" or "transaction"])
        {
            all = all[1..^1];
        }

        foreach (var (statement, words) in all)
        {
            if (ReasonAgainst(statement.Sql, words) is { } reason)
            {
                throw new FormatException($"line {statement.Line}: {reason}");
            }
        }

        return [.. all.Select(each => each.Statement)];
    }

    /// <summary>The statements of a schema that <c>pg_dump</c> has written, without its commands for psql.</summary>
    /// <exception cref="FormatException">The text ends inside a string, a quoted name or a comment.</exception>
    public static IEnumerable<ScriptStatement> ParseDump(string sql) =>
        new ScriptLexer(sql, skipsCommands: true).ReadAll().Select(each => each.Statement);

    /// <summary>The SQL text of each statement that <see cref="ParseDump"/> finds.</summary>
    public static IEnumerable<string> SplitDump(string sql) => ParseDump(sql).Select(statement => statement.Sql);

    // PostgreSQL refuses whatever else cannot run in a transaction block, when the script runs.
    private static string? ReasonAgainst(string sql, List<string> words) => words switch
    {
        ["rollback", "to", ..] or ["rollback", "work" or "transaction", "to", ..] => null,
        ["begin" or "start" or "commit" or "end" or "rollback" or "abort", ..] or ["prepare", "transaction"] =>
            $"{Named(words, words[0] is "start" or "prepare" ? 2 : 1)} is not allowed here, because the script runs as one transaction; "
            + "remove it, or put one plain BEGIN and COMMIT around the whole script",
        ["vacuum", ..] => Outside(words, 1),
        ["create" or "drop", "database" or "tablespace", ..] or ["alter", "system", ..] or ["discard", "all"] => Outside(words, 2),
        ["create" or "drop", "index", "concurrently", ..] or ["create", "unique", "index", "concurrently", ..]
            or ["reindex", _, "concurrently", ..] =>
            "CONCURRENTLY cannot run in a transaction, and the script is one; remove the word, as nobody else is connected",
        ["repack", ..] when ConcurrentRepack().IsMatch(sql) =>
            "REPACK (CONCURRENTLY) cannot run in a transaction, and the script is one; remove the option, as nobody else is connected",
        _ => null,
    };

    // The lexer gives no words in parentheses.
    [GeneratedRegex(
        @"^repack\s*\((?:[\w\s]+,)*\s*concurrently(?:\s+(?:true|on|1))?\s*[,)]", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex ConcurrentRepack();

    private static string Outside(List<string> words, int count) =>
        $"{Named(words, count)} cannot run in a transaction, and the script is one; run it after connecting to the branch";

    private static string Named(List<string> words, int count) => string.Join(' ', words.Take(count)).ToUpperInvariant();
}
