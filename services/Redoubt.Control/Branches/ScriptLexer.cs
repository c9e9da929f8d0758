using System.Text;
using Redoubt.Control.Values;

namespace Redoubt.Control.Branches;

/// <summary>Splits SQL into statements where psql does (fe_utils/psqlscan.l), with <c>standard_conforming_strings</c> on.</summary>
/// <param name="skipsCommands">The commands of psql count as white space; otherwise they are refused.</param>
internal sealed class ScriptLexer(string text, bool skipsCommands = false)
{
    private int _at = text.StartsWith('\uFEFF') ? 1 : 0;
    private int _counted;
    private int _line = 1;

    /// <summary>Each statement, with its unquoted words outside parentheses in lower case.</summary>
    /// <exception cref="FormatException">The text is not plain SQL.</exception>
    public List<(ScriptStatement Statement, List<string> Words)> ReadAll()
    {
        int zero = text.IndexOf('\0', StringComparison.Ordinal);
        if (zero >= 0)
        {
            throw Refuse(zero, "the script has a zero byte; save it as UTF-8");
        }

        List<(ScriptStatement, List<string>)> statements = [];
        SkipSpace();
        while (_at < text.Length)
        {
            int start = _at, line = LineOf(start);
            var words = ReadToSemicolon();
            string sql = text[start.._at];
            _at = Math.Min(_at + 1, text.Length);
            if (sql.Length > 0)
            {
                bool hasData = words is ["copy", ..] && words.IndexOf("from") is > 0 and var from && words[from..] is [_, "stdin", ..];
                statements.Add((new ScriptStatement(line, sql, hasData ? ReadCopyData() : null), words));
            }

            SkipSpace();
        }

        return statements;
    }

    private static bool BeginsWord(char c) => char.IsAsciiLetter(c) || c is '_' or > '\x7f';

    private static bool IsRoutine(List<string> words) =>
        words is ["create", "function" or "procedure", ..] or ["create", "or", "replace", "function" or "procedure", ..];

    /// <summary>In a routine's body, a semicolon between BEGIN ATOMIC and its END does not end the statement.</summary>
    private static int BlockDepthChange(List<string> words, int depth) => words switch
    {
        [.., "begin", "atomic"] => 1,
        [.., "case"] when depth > 0 => 1,
        [.., "end"] when depth > 0 => -1,
        _ => 0,
    };

    private List<string> ReadToSemicolon()
    {
        List<string> words = [];
        int parentheses = 0, blocks = 0;
        while (_at < text.Length && (text[_at] != ';' || parentheses + blocks > 0))
        {
            parentheses = Math.Max(0, parentheses + text[_at] switch { '(' => 1, ')' => -1, _ => 0 });
            if (ReadToken() is { } word && parentheses == 0)
            {
                words.Add(word);
                blocks += IsRoutine(words) ? BlockDepthChange(words, blocks) : 0;
            }

            SkipSpace();
        }

        return words;
    }

    /// <returns>The token in lower case if it is an unquoted word; otherwise null.</returns>
    private string? ReadToken()
    {
        int start = _at;
        switch (text.AsSpan(_at))
        {
            case ['e' or 'E', '\'', ..]:
                _at++;
                SkipQuoted(escapes: true);
                return null;
            case ['\'' or '"', ..]:
                SkipQuoted(escapes: false);
                return null;
            case ['$', ..]:
                SkipDollarQuoted();
                return null;
            case ['\\', ..]:
                string command = string.Concat(text.Skip(start).TakeWhile(c => !char.IsWhiteSpace(c)));
                throw Refuse(start, $"{UserText.Quote(command)} is a command of psql, and the script is plain SQL; remove it");
            case [var c, ..] when BeginsWord(c):
                while (_at < text.Length && (BeginsWord(text[_at]) || char.IsAsciiDigit(text[_at]) || text[_at] == '$'))
                {
                    _at++;
                }

                return text[start.._at].ToLowerInvariant();
            default:
                _at++;
                return null;
        }
    }

    private void SkipQuoted(bool escapes)
    {
        int start = _at;
        char quote = text[_at++];
        while (_at < text.Length)
        {
            char c = text[_at++];
            if (c == quote && (_at == text.Length || text[_at] != quote))
            {
                return;
            }

            _at += c == quote || (escapes && c == '\\') ? 1 : 0;
        }

        throw Refuse(start, $"the {(quote == '"' ? "quoted name" : "string")} that begins here does not end");
    }

    private void SkipDollarQuoted()
    {
        int start = _at++, end = _at;
        while (end < text.Length && (BeginsWord(text[end]) || (end > _at && char.IsAsciiDigit(text[end]))))
        {
            end++;
        }

        if (end < text.Length && text[end++] == '$')
        {
            int closing = text.IndexOf(text[start..end], end, StringComparison.Ordinal);
            _at = closing >= 0 ? closing + end - start : throw Refuse(start, "the dollar-quoted string that begins here does not end");
        }
    }

    private void SkipSpace()
    {
        while (true)
        {
            switch (text.AsSpan(_at))
            {
                case [' ' or (>= '\t' and <= '\r'), ..]:
                    _at++;
                    break;
                case ['-', '-', ..] rest:
                    _at += rest.IndexOfAny('\r', '\n') is >= 0 and var length ? length : rest.Length;
                    break;
                case ['\\', ..] when skipsCommands:
                    ReadLine();
                    break;
                case ['/', '*', ..]:
                    SkipComment();
                    break;
                default:
                    return;
            }
        }
    }

    private void SkipComment()
    {
        int start = _at, depth = 0;
        do
        {
            int change = text.AsSpan(_at) switch
            {
                [] => throw Refuse(start, "the comment that begins here does not end"),
                ['/', '*', ..] => 1,
                ['*', '/', ..] => -1,
                _ => 0,
            };
            depth += change;
            _at += change == 0 ? 1 : 2;
        }
        while (depth > 0);
    }

    private string ReadCopyData()
    {
        int start = _at;
        if (ReadLine().Trim() is not ([] or ['-', '-', ..]))
        {
            throw Refuse(start, "the data of COPY begins on the next line; move what follows the semicolon");
        }

        var data = new StringBuilder();
        while (ReadLine() is { Length: > 0 } line && line.TrimEnd("\r\n") is not "\\.")
        {
            data.Append(line);
        }

        return data.ToString();
    }

    private ReadOnlySpan<char> ReadLine()
    {
        int start = _at, end = text.IndexOf('\n', start);
        _at = end < 0 ? text.Length : end + 1;
        return text.AsSpan(start.._at);
    }

    /// <summary>The line number of an offset. The offsets of successive calls must not decrease.</summary>
    private int LineOf(int offset)
    {
        _line += text.AsSpan(_counted..offset).Count('\n');
        _counted = offset;
        return _line;
    }

    private FormatException Refuse(int offset, string reason) => new($"line {LineOf(offset)}: {reason}");
}
