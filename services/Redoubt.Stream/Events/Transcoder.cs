using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>
/// Converts names and values from the database's encoding to UTF-8. PostgreSQL would fail a whole catalog query, or the decoder for good,
/// at one character without an equivalent. So the stream reads bytes, and asks PostgreSQL about each character once. One that has no
/// equivalent gets the substitutes of <see cref="LenientUtf8"/>. Not thread-safe; a result is valid until the next call.
/// </summary>
/// <param name="connection">A session for lookups. It must be idle during each call if <see cref="IsNeeded(NpgsqlConnection)"/>.</param>
internal sealed class Transcoder(NpgsqlConnection connection)
{
    /// <summary>The client encoding for which PostgreSQL converts nothing.</summary>
    public const string Raw = "SQL_ASCII";

    /// <summary><c>SS2</c> and <c>SS3</c> of mb/pg_wchar.h.</summary>
    private const byte SingleShift2 = 0x8E, SingleShift3 = 0x8F;
    private const int MostKeptBytes = 16 << 20;
    private const int NoColumn = -1;

    /// <summary>The process-wide cache of conversions: by encoding, and then by a character's bytes as a big-endian number.</summary>
    private static readonly ConcurrentDictionary<string, ConcurrentDictionary<uint, Equivalent>> Characters = new();

    private readonly string _encoding = EncodingOf(connection);
    private readonly ConcurrentDictionary<uint, Equivalent> _known = Characters.GetOrAdd(EncodingOf(connection), _ => new());
    private readonly Dictionary<uint, byte[]> _unknown = [];

    /// <summary>By column index: a character of the last result whose UTF-8 form also stands for other bytes of the database.</summary>
    private readonly Dictionary<int, uint> _ambiguous = [];
    private ArrayBufferWriter<byte> _output = new();

    private enum Form
    {
        Message,
        Lines,
        Value,
    }

    public static string EncodingOf(NpgsqlConnection session) => session.PostgresParameters["server_encoding"];

    public static bool IsNeeded(NpgsqlConnection session) => IsNeeded(EncodingOf(session));

    /// <summary>The SQL that selects a user's name for <see cref="RowsAsync"/>.</summary>
    public static string Name(string expression) => $"pg_catalog.convert_to(({expression})::text, '{Raw}')";

    /// <summary>Reads a result to its end, and closes it. Each <see cref="Name"/> in it becomes a string, also within an array.</summary>
    public async Task<List<object[]>> RowsAsync(NpgsqlDataReader result, CancellationToken cancellation)
    {
        var rows = new List<object[]>();
        while (await result.ReadAsync(cancellation))
        {
            rows.Add(new object[result.FieldCount]);
            result.GetValues(rows[^1]);
        }

        await result.CloseAsync();
        foreach (object[] row in rows)
        {
            for (int i = 0; i < row.Length; i++)
            {
                row[i] = row[i] switch
                {
                    byte[] name => (await NamesAsync([name], cancellation))[0],
                    byte[][] names => await NamesAsync(names, cancellation),
                    var other => other,
                };
            }
        }

        return rows;
    }

    /// <summary>Converts a name, or whole lines of <see cref="TableShape.CopyCommand"/>.</summary>
    public ValueTask<ReadOnlyMemory<byte>> TextAsync(ReadOnlyMemory<byte> text, CancellationToken cancellation) =>
        ConvertAsync(text, Form.Lines, cancellation);

    /// <summary>Converts the names and the values within a message of pgoutput.</summary>
    public ValueTask<ReadOnlyMemory<byte>> MessageAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation) =>
        ConvertAsync(message, Form.Message, cancellation);

    /// <summary>Whether a text has an equivalent in UTF-8, and no other text has the same.</summary>
    public async ValueTask<bool> IsExactAsync(byte[] text, CancellationToken cancellation) =>
        !LenientUtf8.HasSubstitute(LenientUtf8.Decode((await ConvertAsync(text, Form.Value, cancellation)).Span)) && _ambiguous.Count == 0;

    /// <summary>Refuses a key whose UTF-8 is ambiguous, because consumers would take two rows for one.</summary>
    /// <param name="table">The table of the last result's rows.</param>
    public void RequireDistinctKeys(TableEncoder table)
    {
        foreach (var (place, code) in _ambiguous)
        {
            if (table.Table.Columns[place] is { IsKey: true } column)
            {
                string message = $"A key has the character with the bytes {code:x} in its column {UserText.Quote(column.Name)}, "
                    + "which other bytes equal in UTF-8; change that key.";
                throw new StreamException(StreamReasons.TableUnsupported, message).In(table.Topic);
            }
        }
    }

    private static bool IsNeeded(string encoding) => encoding is not ("UTF8" or Raw);

    private async ValueTask<string[]> NamesAsync(byte[][] names, CancellationToken cancellation)
    {
        string[] texts = new string[names.Length];
        for (int i = 0; i < names.Length; i++)
        {
            texts[i] = LenientUtf8.Decode((await TextAsync(names[i], cancellation)).Span);
        }

        return texts;
    }

    private ValueTask<ReadOnlyMemory<byte>> ConvertAsync(ReadOnlyMemory<byte> input, Form form, CancellationToken cancellation)
    {
        _ambiguous.Clear();
        bool mustRead = IsNeeded(_encoding) || (_encoding == Raw && LenientUtf8.FindSubstitute(input.Span) is not null);
        return mustRead ? WriteAsync(input, form, cancellation) : new(input);
    }

    private async ValueTask<ReadOnlyMemory<byte>> WriteAsync(ReadOnlyMemory<byte> input, Form form, CancellationToken cancellation)
    {
        _output = _output.Capacity > MostKeptBytes ? new() : _output;
        do
        {
            _output.ResetWrittenCount();
            _unknown.Clear();
            if (form == Form.Message)
            {
                WriteMessage(input.Span);
            }
            else if (form == Form.Lines)
            {
                WriteLines(input.Span);
            }
            else
            {
                WriteText(input.Span, place: 0);
            }

            foreach (var (code, character) in _unknown)
            {
                _known[code] = await LookUpAsync(character, cancellation);
            }
        }
        while (_unknown.Count > 0);

        return _output.WrittenMemory;
    }

    private async Task<Equivalent> LookUpAsync(byte[] character, CancellationToken cancellation)
    {
        if (await AskAsync(character, _encoding, "UTF8", cancellation) is not { } utf8)
        {
            return new(Encoding.UTF8.GetBytes(string.Concat(character.Select(part => LenientUtf8.Decode([part])))), IsAmbiguous: false);
        }

        // EUC_JP has some characters twice. EUC_JIS_2004 has some for a pair of code points, which may be characters too.
        _ = Rune.DecodeFromUtf8(utf8, out _, out int first);
        bool isAmbiguous = await AskAsync(utf8, "UTF8", _encoding, cancellation) is not { } back || !back.SequenceEqual(character)
            || (first < utf8.Length && await AskAsync(utf8[first..], "UTF8", _encoding, cancellation) is not null);
        return new(utf8, isAmbiguous);
    }

    /// <returns>Null if the text has no equivalent.</returns>
    private async Task<byte[]?> AskAsync(byte[] text, string from, string to, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand($"SELECT pg_catalog.convert($1, '{from}', '{to}')", connection);
        command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = text });
        try
        {
            return (byte[])(await command.ExecuteScalarAsync(cancellation))!;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UntranslatableCharacter or PostgresErrorCodes.CharacterNotInRepertoire)
        {
            return null;
        }
    }

    /// <summary>Converts lines of COPY. A line begins with its row's <c>ctid</c>, which does not count as a column.</summary>
    private void WriteLines(ReadOnlySpan<byte> text)
    {
        int place = NoColumn;
        while (text.IndexOfAny((byte)'\t', (byte)'\n') is >= 0 and var end)
        {
            WriteText(text[..(end + 1)], place);
            place = text[end] == '\t' ? place + 1 : NoColumn;
            text = text[(end + 1)..];
        }

        WriteText(text);
    }

    /// <summary>Converts one text. ASCII is copied: in every server encoding, a byte below 0x80 is an ASCII character.</summary>
    private void WriteText(ReadOnlySpan<byte> text, int place = NoColumn)
    {
        if (_encoding == Raw)
        {
            NoteAmbiguous(place, LenientUtf8.FindSubstitute(text));
            _output.Write(text);
            return;
        }

        while (text.IndexOfAnyInRange((byte)0x80, byte.MaxValue) is >= 0 and var at)
        {
            _output.Write(text[..at]);
            var character = text.Slice(at, Math.Min(LengthOf(text[at]), text.Length - at));
            text = text[(at + character.Length)..];
            uint code = 0;
            foreach (byte part in character)
            {
                code = (code << 8) | part;
            }

            if (_known.TryGetValue(code, out var equivalent))
            {
                NoteAmbiguous(place, equivalent.IsAmbiguous ? code : null);
                _output.Write(equivalent.Utf8);
            }
            else
            {
                _unknown[code] = character.ToArray();
            }
        }

        _output.Write(text);
    }

    private void NoteAmbiguous(int place, uint? code)
    {
        if (place != NoColumn && code is not null)
        {
            _ambiguous[place] = code.Value;
        }
    }

    /// <summary><c>pg_euc_mblen</c> and <c>pg_euctw_mblen</c>, common/wchar.c.</summary>
    private int LengthOf(byte first) => first switch
    {
        _ when !_encoding.StartsWith("EUC_", StringComparison.Ordinal) => 1,
        SingleShift2 when _encoding == "EUC_TW" => 4,
        SingleShift3 => 3,
        _ => 2,
    };

    private void WriteMessage(ReadOnlySpan<byte> message)
    {
        var kind = PgOutput.KindOf(message);
        var reader = new MessageReader(message, kind);
        _output.Write(message[..1]);
        if (kind is PgOutputKind.Insert or PgOutputKind.Update or PgOutputKind.Delete)
        {
            Copy(ref reader, sizeof(uint));
            while (reader.Offset < message.Length)
            {
                WriteTuple(ref reader);
            }
        }
        else if (kind is PgOutputKind.Relation or PgOutputKind.Type)
        {
            // The OID, the schema and the name. A relation goes on with its columns: flags, name, type and modifier.
            Copy(ref reader, sizeof(uint));
            WriteText(reader.TakeName());
            WriteText(reader.TakeName());
            for (int left = kind == PgOutputKind.Relation ? CopyTagAndCount(ref reader) : 0; left > 0; left--)
            {
                Copy(ref reader, 1);
                WriteText(reader.TakeName());
                Copy(ref reader, sizeof(uint) + sizeof(int));
            }

            // pgshim adds the primary key, the holders, the number of ancestors, and the OID, the schema and the name of each.
            if (reader.Offset < message.Length)
            {
                Copy(ref reader, sizeof(uint));
                int holders = BinaryPrimitives.ReadUInt16BigEndian(Copy(ref reader, sizeof(ushort)));
                Copy(ref reader, (holders * sizeof(uint)) + sizeof(ushort));
            }

            while (reader.Offset < message.Length)
            {
                Copy(ref reader, sizeof(uint));
                WriteText(reader.TakeName());
                WriteText(reader.TakeName());
            }
        }

        _output.Write(message[reader.Offset..]);
    }

    private void WriteTuple(ref MessageReader reader)
    {
        for (int place = 0, count = CopyTagAndCount(ref reader); place < count; place++)
        {
            if (Copy(ref reader, 1)[0] == 't')
            {
                int length = BinaryPrimitives.ReadInt32BigEndian(Copy(ref reader, sizeof(int)));
                int start = _output.WrittenCount;
                WriteText(reader.Take(length), place);
                var written = MemoryMarshal.AsMemory(_output.WrittenMemory).Span;
                BinaryPrimitives.WriteInt32BigEndian(written[(start - sizeof(int))..], written.Length - start);
            }
        }
    }

    private int CopyTagAndCount(ref MessageReader reader) => BinaryPrimitives.ReadUInt16BigEndian(Copy(ref reader, 3)[1..]);

    private ReadOnlySpan<byte> Copy(scoped ref MessageReader reader, int length)
    {
        var bytes = reader.Take(length);
        _output.Write(bytes);
        return bytes;
    }

    private readonly record struct Equivalent(byte[] Utf8, bool IsAmbiguous);
}
