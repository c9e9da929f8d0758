using System.Buffers;
using Redoubt.Postgres.Wire;

namespace Redoubt.Compute.Replica;

/// <summary>Messages of a PostgreSQL server (protocol-message-formats.html), one after the other.</summary>
internal sealed class ReplicationMessages
{
    private const int TextOid = 25;
    private readonly ArrayBufferWriter<byte> _bytes = new(256);

    public ReadOnlyMemory<byte> Bytes => _bytes.WrittenMemory;

    /// <summary>A message of numbers.</summary>
    public void Add(char type, params ReadOnlySpan<int> numbers)
    {
        var message = new MessageBuilder(type);
        foreach (int number in numbers)
        {
            message.Int32(number);
        }

        Add(message);
    }

    /// <summary>A message of texts.</summary>
    public void AddText(char type, params ReadOnlySpan<string> texts)
    {
        var message = new MessageBuilder(type);
        foreach (string text in texts)
        {
            message.Text(text);
        }

        Add(message);
    }

    /// <summary>ReadyForQuery, outside a transaction.</summary>
    public void AddReady() => Add(new MessageBuilder('Z').Byte('I'));

    /// <summary>CopyBothResponse without columns.</summary>
    public void AddCopyBoth() => Add(new MessageBuilder('W').Byte('\0').Int16(0));

    /// <summary>ErrorResponse.</summary>
    public void AddError(string state, string message) => _bytes.Write(ErrorResponse.Build("ERROR", state, message));

    /// <summary>RowDescription and one DataRow of texts.</summary>
    public void AddRow(string[] names, string?[] values)
    {
        var columns = new MessageBuilder('T').Int16((short)names.Length);
        foreach (string name in names)
        {
            // No table and no column number; the type, its variable length and no modifier; text format.
            columns.Text(name).Int32(0).Int16(0).Int32(TextOid).Int16(-1).Int32(-1).Int16(0);
        }

        Add(columns);
        _bytes.Write(DataRow.Build(values));
    }

    private void Add(MessageBuilder message) => _bytes.Write(message.ToArray());
}
