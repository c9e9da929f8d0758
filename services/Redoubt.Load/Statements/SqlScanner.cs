namespace Redoubt.Load.Statements;

/// <summary>
/// Splits a statement as PostgreSQL does (parser/scan.l), without its comments and the contents of its literals. The text may be cut
/// anywhere. Where <c>standard_conforming_strings</c> would decide how it goes on, the rest is left out.
/// </summary>
/// <param name="text">One character for each byte. In every server encoding, only ASCII has bytes below 128.</param>
internal sealed class SqlScanner(string text)
{
    private static readonly string[] Characters = [.. Enumerable.Range(0, 128).Select(c => ((char)c).ToString())];
    private int _at;
    private bool _isCut;

    public List<SqlToken> ReadAll()
    {
        List<SqlToken> tokens = [];
        for (bool isSpaced = SkipSpace(); _at < text.Length; isSpaced = SkipSpace())
        {
            tokens.Add(new SqlToken(Read(), isSpaced));
        }

        if (_isCut)
        {
            tokens.Add(new SqlToken(SqlToken.Omitted, IsSpaced: true));
        }

        return tokens;
    }

    private static bool BeginsWord(char c) => char.IsAsciiLetter(c) || c is '_' or > '\x7f';

    private static bool IsInWord(char c) => BeginsWord(c) || char.IsAsciiDigit(c);

    private string Read()
    {
        int start = _at;
        switch (text.AsSpan(_at))
        {
            case ['e' or 'E', '\'', ..]:
                return ReadString(prefix: 1, hasEscapes: true);
            case ['b' or 'B' or 'x' or 'X' or 'n' or 'N', '\'', ..]:
                return ReadString(prefix: 1, hasEscapes: false);
            case ['u' or 'U', '&', '\'', ..]:
                return ReadString(prefix: 2, hasEscapes: false);
            case ['\'', ..]:
                return ReadString(prefix: 0, hasEscapes: false);
            case ['"', .. var rest]:
                _at += rest.IndexOf('"') + 2;
                return _at == start + 1 ? Cut() : text[start.._at];
            case ['$', >= '0' and <= '9', ..]:
                _at++;
                Skip(char.IsAsciiDigit);
                return text[start.._at];
            case ['$', ..]:
                return ReadDollarQuoted();
            case [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..]:
                return ReadNumber();
            case [var first, ..] when BeginsWord(first):
                Skip(c => IsInWord(c) || c == '$');
                return text[start.._at];
            default:
                return Characters[text[_at++]];
        }
    }

    private void Skip(Func<char, bool> belongs)
    {
        while (_at < text.Length && belongs(text[_at]))
        {
            _at++;
        }
    }

    private string Cut()
    {
        _at = text.Length;
        _isCut = true;
        return SqlToken.Literal;
    }

    private string ReadNumber()
    {
        do
        {
            _at++;
            Skip(c => IsInWord(c) || c == '.');
        }
        while (text.AsSpan(_at - 1) is ['e' or 'E', '+' or '-', >= '0' and <= '9', ..]);

        return SqlToken.Literal;
    }

    private string ReadString(int prefix, bool hasEscapes)
    {
        _at += prefix + 1;
        while (_at < text.Length)
        {
            switch (text.AsSpan(_at))
            {
                case ['\\', '\'', ..] when !hasEscapes:
                    return Cut();
                case ['\\', '\\' or '\'', ..] or ['\'', '\'', ..]:
                    _at += 2;
                    break;

                // Most likely a quote that the client did not escape, after which strings and SQL have changed places.
                case ['\'', var next, ..] when IsInWord(next):
                    return Cut();
                case ['\'', ..]:
                    _at++;
                    return SqlToken.Literal;
                default:
                    _at++;
                    break;
            }
        }

        return Cut();
    }

    private string ReadDollarQuoted()
    {
        int start = _at++;
        Skip(IsInWord);
        if (_at == text.Length || text[_at++] != '$')
        {
            return Cut();
        }

        int closing = text.AsSpan(_at).IndexOf(text.AsSpan(start.._at));
        _at += closing + _at - start;
        return closing < 0 ? Cut() : SqlToken.Literal;
    }

    private bool SkipSpace()
    {
        int start = _at;
        for (int depth = 0; _at < text.Length;)
        {
            switch (text.AsSpan(_at))
            {
                case ['/', '*', ..]:
                    _at += 2;
                    depth++;
                    break;
                case ['*', '/', ..] when depth > 0:
                    _at += 2;
                    depth--;
                    break;
                case ['-', '-', ..] when depth == 0:
                    Skip(c => c is not ('\r' or '\n'));
                    break;
                case [var c, ..] when depth > 0 || c <= ' ':
                    _at++;
                    break;
                default:
                    return _at > start;
            }
        }

        return _at > start;
    }
}
