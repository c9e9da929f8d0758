namespace Redoubt.Streaming.Events.Values;

/// <summary>Reads the text of a value from left to right. A read that fails may have consumed some of it.</summary>
internal ref struct TextCursor(ReadOnlySpan<byte> text)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = text;

    public readonly bool IsAtEnd => Rest.IsEmpty;

    public bool Skip(char expected)
    {
        if (Rest.IsEmpty || Rest[0] != expected)
        {
            return false;
        }

        Rest = Rest[1..];
        return true;
    }

    public bool Skip(scoped ReadOnlySpan<byte> expected)
    {
        if (!Rest.StartsWith(expected))
        {
            return false;
        }

        Rest = Rest[expected.Length..];
        return true;
    }

    public ReadOnlySpan<byte> Take(int length)
    {
        var taken = Rest[..length];
        Rest = Rest[length..];
        return taken;
    }

    /// <summary>All digits from here on; there may be none.</summary>
    public ReadOnlySpan<byte> TakeDigits()
    {
        var rest = Rest;
        int length = 0;
        while (length < rest.Length && char.IsAsciiDigit((char)rest[length]))
        {
            length++;
        }

        return Take(length);
    }

    /// <summary>Reads a number of one to <paramref name="mostDigits"/> digits, which is at most 18.</summary>
    public bool TryReadNumber(int mostDigits, out long value)
    {
        var digits = TakeDigits();
        value = 0;
        foreach (byte digit in digits)
        {
            value = (value * 10) + (digit - '0');
        }

        return digits.Length > 0 && digits.Length <= mostDigits;
    }

    /// <summary>Reads what stands between double quotes, where a backslash protects the next byte, as in arrays and hstore.</summary>
    /// <param name="scratch">Holds the content if it has escapes.</param>
    public bool TryReadQuoted(ByteBuffer scratch, out ReadOnlySpan<byte> content)
    {
        content = default;
        if (!Skip('"'))
        {
            return false;
        }

        scratch.Clear();
        for (int next; (next = Rest.IndexOfAny((byte)'"', (byte)'\\')) >= 0;)
        {
            content = Take(next);
            if (Skip('"'))
            {
                if (scratch.Length > 0)
                {
                    scratch.Write(content);
                    content = scratch.Written;
                }

                return true;
            }

            if (Rest.Length < 2)
            {
                break;
            }

            scratch.Write(content);
            scratch.Write(Take(2)[1]);
        }

        return false;
    }
}
