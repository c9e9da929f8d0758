using System.Buffers;
using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>The definitions that one backend has been sent, by their slots there. A full library is emptied.</summary>
internal sealed class StatementLibrary
{
    // Unless one session alone has more. Each may have a plan in the backend.
    private const int MaxCount = 1024;
    private const int MaxBytes = 8 << 20;

    private readonly Dictionary<long, int> _slots = [];
    private int _bytes;

    /// <summary>Writes the sections that give the backend these statements.</summary>
    public void Bind(ArrayBufferWriter<byte> output, Dictionary<string, (byte[] Binding, StatementCatalog.Entry Definition)> statements)
    {
        if ((_slots.Count >= MaxCount || _bytes >= MaxBytes) && !statements.Values.All(each => _slots.ContainsKey(each.Definition.Id)))
        {
            _slots.Clear();
            _bytes = 0;
            Sections.Write(output, Sections.ClearLibrary, []);
        }

        Span<byte> number = stackalloc byte[sizeof(int)];
        foreach (var (binding, definition) in statements.Values)
        {
            if (!_slots.TryGetValue(definition.Id, out int slot))
            {
                slot = _slots.Count;
                _slots[definition.Id] = slot;
                _bytes += definition.Bytes.Length;
                Sections.Write(output, Sections.Definition, definition.Bytes);
            }

            BinaryPrimitives.WriteInt32LittleEndian(number, slot);
            Sections.Write(output, Sections.Binding, number, binding);
        }
    }
}
