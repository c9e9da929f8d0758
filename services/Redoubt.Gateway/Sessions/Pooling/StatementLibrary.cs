using System.Buffers;
using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>The definitions and directories that one backend has been sent. It has all definitions of each such directory.</summary>
/// <param name="isCurrent">See <see cref="Sections.Current"/>.</param>
internal sealed class StatementLibrary(bool isCurrent)
{
    private const int MaxDefinitionBytes = 16 << 20;
    private const int MaxDirectoryBytes = 4 << 20;
    private const int BytesOfItem = 64;

    // Release 0.3.0 keeps a plan for each.
    private const int MaxEarlierCount = 1024;

    // By their IDs, with the slots that release 0.3.0 gives them.
    private readonly Dictionary<long, int> _items = [];
    private readonly Queue<(long Id, int Bytes)> _directories = new();
    private int _definitionBytes;
    private int _directoryBytes;

    public bool IsCurrent => isCurrent;

    /// <summary>When the backend last got <see cref="Sections.Newer"/>, as a <see cref="StatementCatalog.NextId"/>.</summary>
    public long RenewedAt { get; set; }

    /// <summary>Writes the sections that give the backend these statements.</summary>
    public void Bind(ArrayBufferWriter<byte> output, StatementDirectory directory)
    {
        if (directory.All.Count == 0)
        {
            return;
        }

        if (!isCurrent)
        {
            AddDefinitions(output, directory);
            foreach (var (binding, definition) in directory.All)
            {
                Write(output, Sections.Binding, _items[definition.Id], binding, sizeof(int));
            }

            return;
        }

        if (!_items.ContainsKey(directory.Id))
        {
            AddDefinitions(output, directory);
            AddDirectory(output, directory);
        }

        Write(output, Sections.Directory, directory.Id, []);
    }

    private static void Write(ArrayBufferWriter<byte> output, char tag, long id, ReadOnlySpan<byte> rest, int idBytes = sizeof(long))
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(number, id);
        Sections.Write(output, tag, number[..idBytes], rest);
    }

    private void AddDefinitions(ArrayBufferWriter<byte> output, StatementDirectory directory)
    {
        bool isFull = _definitionBytes >= MaxDefinitionBytes || (!isCurrent && _items.Count >= MaxEarlierCount);
        if (isFull && !directory.All.All(statement => _items.ContainsKey(statement.Definition.Id)))
        {
            _items.Clear();
            _directories.Clear();
            _definitionBytes = _directoryBytes = 0;
            Sections.Write(output, Sections.ClearLibrary, []);
        }

        foreach (var (_, definition) in directory.All)
        {
            if (_items.TryAdd(definition.Id, _items.Count))
            {
                _definitionBytes += definition.Bytes.Length + BytesOfItem;
                var (tag, idBytes) = isCurrent ? (Sections.AddItem, sizeof(long)) : (Sections.Definition, 0);
                Write(output, tag, definition.Id, definition.Bytes, idBytes);
            }
        }
    }

    private void AddDirectory(ArrayBufferWriter<byte> output, StatementDirectory directory)
    {
        while (_directoryBytes > MaxDirectoryBytes && _directories.TryDequeue(out var oldest))
        {
            _items.Remove(oldest.Id);
            _directoryBytes -= oldest.Bytes;
            Write(output, Sections.RemoveItem, oldest.Id, []);
        }

        _items[directory.Id] = 0;
        _directories.Enqueue((directory.Id, directory.Table.Length + BytesOfItem));
        _directoryBytes += directory.Table.Length + BytesOfItem;
        Write(output, Sections.AddItem, directory.Id, directory.Table);
    }
}
