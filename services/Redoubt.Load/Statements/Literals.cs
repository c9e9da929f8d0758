using System.Text;
using Redoubt.Wal;

namespace Redoubt.Load.Statements;

/// <summary>Removes the literals and comments from statements. In doubt, more is removed.</summary>
public static class Literals
{
    /// <summary>The most characters of a result, without its closing dots.</summary>
    public const int MaxLength = 1024;

    /// <summary>A statement on one line, with <c>?</c> for each literal and one entry for each list of them.</summary>
    /// <param name="bytes">The statement as <c>pg_stat_activity</c> shows it, undecoded: each character stands for one byte.</param>
    /// <param name="encoding">The database's, as <see cref="ServerEncoding.Of"/> takes it.</param>
    public static string Remove(string bytes, uint encoding = ServerEncoding.Undeclared)
    {
        var text = new StringBuilder();
        foreach (var token in Collapse(RemoveWords(new SqlScanner(bytes).ReadAll())))
        {
            if (text.Length + token.Text.Length >= MaxLength)
            {
                text.Append(' ').Append(SqlToken.Omitted);
                break;
            }

            text.Append(token.IsSpaced && text.Length > 0 ? " " : "").Append(token.Text);
        }

        return Decode(text.ToString(), encoding);
    }

    /// <summary>Decodes a string that has one character for each byte.</summary>
    public static string Decode(string bytes, uint encoding = ServerEncoding.Undeclared) =>
        ServerEncoding.Of(encoding).GetString(Encoding.Latin1.GetBytes(bytes));

    /// <summary>Replaces the values that are written as words: TRUE, FALSE, NULL, and the values of settings and passwords.</summary>
    private static List<SqlToken> RemoveWords(List<SqlToken> tokens)
    {
        List<SqlToken> kept = new(tokens.Count);
        for (int i = 0, start = 0; i < tokens.Count; i++)
        {
            var (token, before) = (tokens[i], i > start ? tokens[i - 1] : new SqlToken("", false));
            bool isUtility = tokens[start].Is("set") || tokens[start].Is("alter") || tokens[start].Is("create");
            start = token.Text == ";" ? i + 1 : start;
            if (isUtility && token.Text != ";" && (before.Text == "=" || before.Is("to")) && IsSetting(tokens, start, i - 1))
            {
                kept.Add(token with { Text = SqlToken.Literal });
                i = tokens.FindIndex(i, t => t.Text == ";") is >= 0 and var end ? end - 1 : tokens.Count;
            }
            else if (token.Text is "-" or "+" && i + 1 < tokens.Count && tokens[i + 1].Text == SqlToken.Literal && ExpectsSign(before))
            {
                kept.Add(token with { Text = tokens[++i].Text });
            }
            else
            {
                bool isValue = ((token.Is("true") || token.Is("false")) && !before.Is("is") && !before.Is("not"))
                    || (token.Is("null") && ExpectsValue(before))
                    || (isUtility && IsPassword(tokens, start, i));
                kept.Add(isValue ? token with { Text = SqlToken.Literal } : token);
            }
        }

        return kept;
    }

    private static bool ExpectsValue(SqlToken before) => before.Text is "(" or "[" or "," or "=" or "<" or ">";

    /// <summary>Whether a plus or a minus after a token belongs to the number that follows.</summary>
    private static bool ExpectsSign(SqlToken before) => ExpectsValue(before) || before.Text is "+" or "-" or "*" or "/" or "%" or "^"
        || before.Is("select") || before.Is("between") || before.Is("and") || before.Is("when") || before.Is("then") || before.Is("else");

    /// <summary>Whether <c>SET [LOCAL | SESSION] name</c> ends before a token. A name may have dots.</summary>
    private static bool IsSetting(List<SqlToken> tokens, int start, int end)
    {
        int at = end - 2;
        while (at > start && tokens[at].Text == ".")
        {
            at -= 2;
        }

        at -= at > start && (tokens[at].Is("local") || tokens[at].Is("session")) ? 1 : 0;
        return at >= start && tokens[at].Is("set");
    }

    /// <summary>A password in the wrong quotes, or in none, is an error. The statement is visible all the same.</summary>
    private static bool IsPassword(List<SqlToken> tokens, int start, int at) => at > start + 1 && tokens[at - 1].Is("password")
        && (tokens[at].Text[0] == '"' || tokens[start + 1].Is("role") || tokens[start + 1].Is("user"));

    /// <summary>Shortens <c>IN (?, ?)</c>, <c>ARRAY[?, ?]</c> and rows that repeat, so that their length makes no new statement.</summary>
    private static List<SqlToken> Collapse(List<SqlToken> tokens)
    {
        List<SqlToken> kept = new(tokens.Count);
        for (int i = 0; i < tokens.Count; i++)
        {
            kept.Add(tokens[i]);
            if (tokens[i].Text is not ("(" or "[") || EndOfValues(tokens, i) is not { } end)
            {
                continue;
            }

            if (i > 0 && (tokens[i - 1].Is("in") || tokens[i - 1].Is("array")))
            {
                kept.Add(new SqlToken(SqlToken.Omitted, IsSpaced: false));
                kept.Add(new SqlToken(tokens[i].Text == "(" ? ")" : "]", IsSpaced: false));
                i = end;
            }
            else if (tokens[i].Text == "(" && NextRow(tokens, end) is not null)
            {
                kept.AddRange(tokens[(i + 1)..(end + 1)]);
                kept.Add(new SqlToken(",", IsSpaced: false));
                kept.Add(new SqlToken(SqlToken.Omitted, IsSpaced: true));
                i = end;
                while (NextRow(tokens, i) is { } next)
                {
                    i = next;
                }
            }
        }

        return kept;
    }

    private static int? NextRow(List<SqlToken> tokens, int end) =>
        end + 2 < tokens.Count && tokens[end + 1].Text == "," && tokens[end + 2].Text == "(" ? EndOfValues(tokens, end + 2) : null;

    /// <summary>The closing bracket of a list that has only values, or the last token if the text ends in it.</summary>
    private static int? EndOfValues(List<SqlToken> tokens, int open)
    {
        int at = open + 1;
        while (at < tokens.Count && (tokens[at].IsValue || tokens[at].Text is "," or SqlToken.Omitted))
        {
            at++;
        }

        if (at == open + 1)
        {
            return null;
        }

        if (at == tokens.Count)
        {
            return at - 1;
        }

        return tokens[at].Text is ")" or "]" ? at : null;
    }
}
