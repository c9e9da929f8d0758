using System.Buffers;
using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>Tracks the statement definitions and directories that one backend has. A directory comes with all its definitions.</summary>
internal sealed class StatementLibrary
{
    private const int MaxDefinitionBytes = 16 << 20;
    private const int MaxDirectoryBytes = 4 << 20;
    private const int BytesOfItem = 64;

    private readonly HashSet<long> _itemIds = [];
    private readonly Queue<(long Id, int Bytes)> _directories = new();
    private int _definitionBytes;
    private int _directoryBytes;

    /// <summary>When the backend last got <see cref="Sections.Newer"/>, as a <see cref="StatementCatalog.NextId"/>.</summary>
    public long RenewedAt { get; set; }

    /// <summary>Writes the sections that give the backend these statements.</summary>
    public void Bind(ArrayBufferWriter<byte> output, StatementDirectory directory)
    {
        if (directory.All.Count == 0)
        {
            return;
        }

        if (!_itemIds.Contains(directory.Id))
        {
            AddDefinitions(output, directory);
            AddDirectory(output, directory);
        }

        Write(output, Sections.Directory, directory.Id, []);
    }

    private static void Write(ArrayBufferWriter<byte> output, char tag, long id, ReadOnlySpan<byte> rest)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(number, id);
        Sections.Write(output, tag, number, rest);
    }

    private void AddDefinitions(ArrayBufferWriter<byte> output, StatementDirectory directory)
    {
        bool isFull = _definitionBytes >= MaxDefinitionBytes;
        if (isFull && !directory.All.All(statement => _itemIds.Contains(statement.Definition.Id)))
        {
            _itemIds.Clear();
            _directories.Clear();
            _definitionBytes = _directoryBytes = 0;
            Sections.Write(output, Sections.ClearLibrary, []);
        }

        foreach (var (_, definition) in directory.All)
        {
            if (_itemIds.Add(definition.Id))
            {
                _definitionBytes += definition.Bytes.Length + BytesOfItem;
                Write(output, Sections.AddItem, definition.Id, definition.Bytes);
            }
        }
    }

    private void AddDirectory(ArrayBufferWriter<byte> output, StatementDirectory directory)
    {
        while (_directoryBytes > MaxDirectoryBytes && _directories.TryDequeue(out var oldest))
        {
            _itemIds.Remove(oldest.Id);
            _directoryBytes -= oldest.Bytes;
            Write(output, Sections.RemoveItem, oldest.Id, []);
        }

        _itemIds.Add(directory.Id);
        _directories.Enqueue((directory.Id, directory.Table.Length + BytesOfItem));
        _directoryBytes += directory.Table.Length + BytesOfItem;
        Write(output, Sections.AddItem, directory.Id, directory.Table);
    }
}
