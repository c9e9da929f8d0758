namespace Redoubt.Streaming.Events;

/// <summary>
/// Parses messages of pgoutput, protocol version 1 with text values. A message is what follows the header of XLogData. Malformed bytes are
/// an <see cref="InvalidDataException"/>, here and in each message's <c>Parse</c>.
/// </summary>
internal static class PgOutput
{
    public static PgOutputKind KindOf(ReadOnlySpan<byte> message)
    {
        if (message.IsEmpty)
        {
            throw new InvalidDataException("A pgoutput message is empty.");
        }

        return "IUDBCRYTOMA"u8.Contains(message[0])
            ? (PgOutputKind)message[0]
            : throw new InvalidDataException($"A pgoutput message has the unknown kind 0x{message[0]:x2}.");
    }

    /// <summary>The table of an insert, an update or a delete.</summary>
    public static uint RelationOf(ReadOnlySpan<byte> message) => OpenChange(message).ReadUInt32();

    public static uint[] TruncatedRelations(ReadOnlySpan<byte> message)
    {
        var reader = new MessageReader(message, PgOutputKind.Truncate);
        uint count = reader.ReadUInt32();
        _ = reader.ReadByte();
        if (count > message.Length / sizeof(uint))
        {
            throw reader.Malformed("it counts more tables than it holds");
        }

        uint[] relations = new uint[count];
        for (int i = 0; i < relations.Length; i++)
        {
            relations[i] = reader.ReadUInt32();
        }

        reader.End();
        return relations;
    }

    /// <summary>Finds the values of an insert, an update or a delete of <paramref name="relation"/>.</summary>
    /// <param name="before">Has an element for each column, and is filled if the message has an old tuple.</param>
    /// <param name="after">Has an element for each column, and is filled unless the message is a delete.</param>
    public static OldTuple ReadChange(ReadOnlySpan<byte> message, uint relation, Span<Field> before, Span<Field> after)
    {
        var reader = OpenChange(message);
        var kind = (PgOutputKind)message[0];
        if (reader.ReadUInt32() != relation)
        {
            throw reader.Malformed($"it is not of table {relation}");
        }

        var old = OldTuple.None;
        byte tag = reader.ReadByte();
        if (kind != PgOutputKind.Insert && tag is (byte)'K' or (byte)'O')
        {
            old = tag == 'K' ? OldTuple.Identity : OldTuple.Full;
            ReadTuple(ref reader, before);
            if (kind == PgOutputKind.Delete)
            {
                reader.End();
                return old;
            }

            tag = reader.ReadByte();
        }

        if (tag != 'N' || kind == PgOutputKind.Delete)
        {
            throw reader.Malformed($"a tuple has the tag 0x{tag:x2}");
        }

        ReadTuple(ref reader, after);
        reader.End();
        return old;
    }

    private static MessageReader OpenChange(ReadOnlySpan<byte> message)
    {
        var kind = KindOf(message);
        return kind is PgOutputKind.Insert or PgOutputKind.Update or PgOutputKind.Delete
            ? new MessageReader(message, kind)
            : throw new InvalidDataException($"A pgoutput {kind} message changes no row.");
    }

    private static void ReadTuple(ref MessageReader reader, scoped Span<Field> fields)
    {
        if (reader.ReadUInt16() != fields.Length)
        {
            throw reader.Malformed($"a tuple does not have the table's {fields.Length} columns");
        }

        for (int i = 0; i < fields.Length; i++)
        {
            switch (reader.ReadByte())
            {
                case (byte)'t':
                    int length = reader.ReadInt32();
                    fields[i] = new Field(reader.Offset, length);
                    _ = reader.Take(length);
                    break;
                case (byte)'n':
                    fields[i] = Field.Null;
                    break;
                case (byte)'u':
                    fields[i] = Field.Unchanged;
                    break;
                default:
                    throw reader.Malformed("a value is not text");
            }
        }
    }
}
