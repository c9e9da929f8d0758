using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>A session's named statements. A backend gets them as a hash table (pool/library.c).</summary>
internal sealed class StatementDirectory(StatementCatalog catalog)
{
    private const int HeaderBytes = 2 * sizeof(int);
    private const int NameAt = (2 * sizeof(long)) + sizeof(int);

    private readonly Dictionary<string, Statement> _statements = new(StringComparer.Ordinal);
    private byte[]? _table;

    /// <summary>Identifies this content in a backend's library. Each change of the statements gives a new ID.</summary>
    public long Id { get; private set; }

    public Dictionary<string, Statement>.ValueCollection All => _statements.Values;

    public byte[] Table => _table ??= BuildTable();

    /// <summary>The definition of the statement with this name; empty if there is none.</summary>
    public ReadOnlySpan<byte> DefinitionOf(string name) => _statements.TryGetValue(name, out var found) ? found.Definition.Bytes : default;

    /// <summary>Applies <see cref="Sections.Prepared"/> or <see cref="Sections.Deallocated"/>.</summary>
    public void Apply(char tag, ReadOnlySpan<byte> section)
    {
        int nameEnd = section.IndexOf((byte)0), bindingEnd = nameEnd + 1 + sizeof(long);
        string name = Encoding.Latin1.GetString(section[..nameEnd]);
        Id = catalog.NextId();
        _table = null;
        if (_statements.Remove(name, out var former))
        {
            catalog.Release(former.Definition);
        }

        if (tag == Sections.Prepared)
        {
            _statements[name] = new(section[..bindingEnd].ToArray(), catalog.Acquire(section[bindingEnd..]));
        }
    }

    public void Release()
    {
        foreach (var statement in All)
        {
            catalog.Release(statement.Definition);
        }

        _statements.Clear();
    }

    // FNV-1a, which must match pgshim's add_to_hash.
    private static int HashOf(ReadOnlySpan<byte> name)
    {
        ulong hash = 0xCBF29CE484222325;
        foreach (byte b in name)
        {
            hash = (hash ^ b) * 0x100000001B3;
        }

        return (int)hash;
    }

    private byte[] BuildTable()
    {
        int count = (int)BitOperations.RoundUpToPowerOf2((uint)_statements.Count * 2), at = HeaderBytes + (count * sizeof(int));
        byte[] table = new byte[at + All.Sum(statement => NameAt + statement.Name.Length + 1)];
        var slots = MemoryMarshal.Cast<byte, int>(table.AsSpan(HeaderBytes..at));
        BinaryPrimitives.WriteInt32LittleEndian(table, All.Sum(statement => statement.Definition.Bytes.Length));
        BinaryPrimitives.WriteInt32LittleEndian(table.AsSpan(sizeof(int)), count);
        foreach (var statement in All)
        {
            int slot = HashOf(statement.Name) & (count - 1);
            while (slots[slot] != 0)
            {
                slot = (slot + 1) & (count - 1);
            }

            slots[slot] = at;
            BinaryPrimitives.WriteInt64LittleEndian(table.AsSpan(at), statement.Definition.Id);
            statement.Binding.AsSpan(^sizeof(long)).CopyTo(table.AsSpan(at + sizeof(long)));
            statement.Name.CopyTo(table.AsSpan(at + NameAt));
            at += NameAt + statement.Name.Length + 1;
        }

        return table;
    }

    /// <param name="Binding">The statement's name, a zero, and the time of its preparation in 8 bytes.</param>
    internal readonly record struct Statement(byte[] Binding, StatementCatalog.Entry Definition)
    {
        public ReadOnlySpan<byte> Name => Binding.AsSpan(..^(1 + sizeof(long)));
    }
}
