using System.Text;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>Guesses a statement's kind from its first words, only to choose a server. pgshim checks what really runs.</summary>
/// <param name="Kind">The kind of the first command.</param>
/// <param name="IsControl">Whether the whole text is one command that reads nothing.</param>
/// <param name="Shape">A hash of a read's text without its numbers and strings.</param>
internal readonly record struct StatementHint(StatementKind Kind, bool IsControl, int Shape)
{
    private const int MaxHashedBytes = 4096;

    /// <summary>Whether its last command seems to end a transaction.</summary>
    public bool Ends { get; init; }

    /// <summary>Whether its first command begins a transaction, in any mode.</summary>
    public bool Begins { get; init; }

    public static StatementHint Of(ReadOnlySpan<byte> text)
    {
        var commands = text.TrimEnd("; \t\r\n"u8);
        var last = commands[(commands.LastIndexOf((byte)';') + 1)..];
        return OfFirst(text) with { Ends = IsEnd(Next(ref last)) };
    }

    private static bool IsEnd(ReadOnlySpan<byte> word) =>
        Is(word, "COMMIT") || Is(word, "END") || Is(word, "ROLLBACK") || Is(word, "ABORT");

    private static StatementHint OfFirst(ReadOnlySpan<byte> text)
    {
        var rest = text;
        var word = Next(ref rest);
        while (word is [(byte)'('])
        {
            word = Next(ref rest);
        }

        if (Is(word, "SELECT") || Is(word, "WITH") || Is(word, "VALUES") || Is(word, "TABLE") || Is(word, "EXECUTE"))
        {
            return new(StatementKind.Read, IsControl: false, ShapeOf(text));
        }

        if (Is(word, "BEGIN") || Is(word, "START"))
        {
            var (kind, hasOneSnapshot) = (StatementKind.Begin, false);
            while ((word = Next(ref rest)) is not ([] or [(byte)';']))
            {
                if (Is(word, "WRITE") || Is(word, "SERIALIZABLE"))
                {
                    kind = StatementKind.Other;
                }
                else if (Is(word, "ONLY") && kind == StatementKind.Begin)
                {
                    kind = StatementKind.BeginReadOnly;
                }

                hasOneSnapshot |= Is(word, "REPEATABLE");
            }

            // A replica takes a REPEATABLE READ transaction only as a whole, so a text that only begins one is for the primary.
            bool isAloneInText = IsAtEnd(rest);
            return new(hasOneSnapshot && isAloneInText ? StatementKind.Other : kind, isAloneInText, ShapeOf(text)) { Begins = true };
        }

        if (IsEnd(word))
        {
            var kind = Is(word, "COMMIT") || Is(word, "END") ? StatementKind.End : StatementKind.Rollback;
            _ = Skip(ref rest, "WORK") || Skip(ref rest, "TRANSACTION");
            bool isAlone = IsAtEnd(rest) || (Skip(ref rest, "AND") && Skip(ref rest, "CHAIN") && IsAtEnd(rest));
            return isAlone ? new(kind, IsControl: true, 0) : default;
        }

        return Is(word, "DISCARD") && Is(Next(ref rest), "ALL") && IsAtEnd(rest) ? new(StatementKind.Reset, IsControl: true, 0) : default;
    }

    private static bool Is(ReadOnlySpan<byte> word, string keyword) => Ascii.EqualsIgnoreCase(word, keyword);

    private static bool Skip(scoped ref ReadOnlySpan<byte> text, string keyword)
    {
        var rest = text;
        bool isNext = Is(Next(ref rest), keyword);
        text = text[(isNext ? text.Length - rest.Length : 0)..];
        return isNext;
    }

    private static bool IsAtEnd(ReadOnlySpan<byte> rest)
    {
        var word = Next(ref rest);
        return word.IsEmpty || (word is [(byte)';'] && Next(ref rest).IsEmpty);
    }

    /// <summary>Takes a word, or one other character, after spaces and comments; empty at the end.</summary>
    private static ReadOnlySpan<byte> Next(scoped ref ReadOnlySpan<byte> text)
    {
        int at = 0;
        for (int depth = 0; at < text.Length; at++)
        {
            var here = text[at..];
            if (here.StartsWith("/*"u8) || (depth > 0 && here.StartsWith("*/"u8)))
            {
                depth += text[at++] == '/' ? 1 : -1;
            }
            else if (depth == 0 && here.StartsWith("--"u8))
            {
                at += here.IndexOfAny("\r\n"u8) is >= 0 and var lineEnd ? lineEnd : here.Length - 1;
            }
            else if (depth == 0 && text[at] > ' ')
            {
                break;
            }
        }

        int end = at;
        while (end < text.Length && char.IsAsciiLetter((char)text[end]))
        {
            end++;
        }

        var word = text[at..Math.Min(Math.Max(end, at + 1), text.Length)];
        text = text[(at + word.Length)..];
        return word;
    }

    // FNV-1a of the text without its quoted strings and numbers. Digits within a name, as in t1, are hashed.
    private static int ShapeOf(ReadOnlySpan<byte> text)
    {
        uint hash = 2166136261;
        bool isQuoted = false, isName = false;
        foreach (byte b in text[..Math.Min(text.Length, MaxHashedBytes)])
        {
            bool isDigit = char.IsAsciiDigit((char)b);
            isQuoted ^= b == '\'';
            isName = char.IsAsciiLetter((char)b) || b == '_' || (isName && isDigit);
            hash = isQuoted || (isDigit && !isName) ? hash : (hash ^ b) * 16777619;
        }

        return (int)hash;
    }
}
