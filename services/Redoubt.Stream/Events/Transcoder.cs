using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using Npgsql;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>
/// Converts names and values from the database's encoding to UTF-8. PostgreSQL would fail a whole catalog query, or the decoder for good,
/// at one character without an equivalent. So the stream reads bytes, and asks PostgreSQL about each character once. One that has no
/// equivalent gets the substitutes of <see cref="LenientUtf8"/>. Not thread-safe; a result is valid until the next call.
/// </summary>
/// <param name="connection">Idle during each call, if <see cref="IsNeeded(NpgsqlConnection)"/>.</param>
internal sealed class Transcoder(NpgsqlConnection connection)
{
    /// <summary>The client encoding for which PostgreSQL converts nothing.</summary>
    public const string Raw = "SQL_ASCII";

    /// <summary><c>SS2</c> and <c>SS3</c> of mb/pg_wchar.h.</summary>
    private const byte SingleShift2 = 0x8E, SingleShift3 = 0x8F;
    private const int MostKeptBytes = 16 << 20;

    /// <summary>By encoding, and by a character's bytes as a big-endian number.</summary>
    private static readonly ConcurrentDictionary<string, ConcurrentDictionary<uint, byte[]>> Characters = new();

    private readonly string _encoding = EncodingOf(connection);
    private readonly ConcurrentDictionary<uint, byte[]> _known = Characters.GetOrAdd(EncodingOf(connection), _ => new());
    private readonly Dictionary<uint, byte[]> _unknown = [];
    private ArrayBufferWriter<byte> _output = new();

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

    /// <summary>Converts whole characters, such as lines of COPY.</summary>
    public ValueTask<ReadOnlyMemory<byte>> TextAsync(ReadOnlyMemory<byte> text, CancellationToken cancellation) =>
        IsNeeded(_encoding) ? ConvertAsync(text, isMessage: false, cancellation) : new(text);

    /// <summary>Converts the names and the values within a message of pgoutput.</summary>
    public ValueTask<ReadOnlyMemory<byte>> MessageAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation) =>
        IsNeeded(_encoding) ? ConvertAsync(message, isMessage: true, cancellation) : new(message);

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

    private async ValueTask<ReadOnlyMemory<byte>> ConvertAsync(ReadOnlyMemory<byte> input, bool isMessage, CancellationToken cancellation)
    {
        _output = _output.Capacity > MostKeptBytes ? new() : _output;
        do
        {
            _output.ResetWrittenCount();
            _unknown.Clear();
            if (isMessage)
            {
                WriteMessage(input.Span);
            }
            else
            {
                WriteText(input.Span);
            }

            foreach (var (code, character) in _unknown)
            {
                _known[code] = await LookUpAsync(character, cancellation);
            }
        }
        while (_unknown.Count > 0);

        return _output.WrittenMemory;
    }

    private async Task<byte[]> LookUpAsync(byte[] character, CancellationToken cancellation)
    {
        await using var command = new NpgsqlCommand("SELECT pg_catalog.convert($1, pg_catalog.getdatabaseencoding(), 'UTF8')", connection);
        command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = character });
        try
        {
            return (byte[])(await command.ExecuteScalarAsync(cancellation))!;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.UntranslatableCharacter or PostgresErrorCodes.CharacterNotInRepertoire)
        {
            return Encoding.UTF8.GetBytes(string.Concat(character.Select(part => LenientUtf8.Decode([part]))));
        }
    }

    /// <summary>In every server encoding, a byte below 0x80 is an ASCII character.</summary>
    private void WriteText(ReadOnlySpan<byte> text)
    {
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

            if (_known.TryGetValue(code, out byte[]? converted))
            {
                _output.Write(converted);
            }
            else
            {
                _unknown[code] = character.ToArray();
            }
        }

        _output.Write(text);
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
        }

        _output.Write(message[reader.Offset..]);
    }

    private void WriteTuple(ref MessageReader reader)
    {
        for (int left = CopyTagAndCount(ref reader); left > 0; left--)
        {
            if (Copy(ref reader, 1)[0] == 't')
            {
                int length = BinaryPrimitives.ReadInt32BigEndian(Copy(ref reader, sizeof(int)));
                int start = _output.WrittenCount;
                WriteText(reader.Take(length));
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
}
