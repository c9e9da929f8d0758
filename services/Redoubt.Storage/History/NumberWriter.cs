using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Writes the numbers of a summary as LEB128, signed ones in zigzag form.</summary>
internal sealed class NumberWriter
{
    private const int Longest = 10;
    private byte[] _bytes = new byte[256];
    private int _length;

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _length);

    public void Add(ulong value)
    {
        if (_length + Longest > _bytes.Length)
        {
            Array.Resize(ref _bytes, 2 * _bytes.Length);
        }

        for (; value >= 0x80; value >>= 7)
        {
            _bytes[_length++] = (byte)(value | 0x80);
        }

        _bytes[_length++] = (byte)value;
    }

    public void AddSigned(long value) => Add((ulong)((value << 1) ^ (value >> 63)));

    public void AddCount(int count) => Add((ulong)count);

    public void AddFlag(bool flag) => Add(flag ? 1UL : 0);

    public void AddFile(RelFileLocator file)
    {
        Add(file.SpcOid);
        Add(file.DbOid);
        Add(file.RelNumber);
    }

    /// <summary>Writes the count, and then each number as its difference from the previous one. Null is written as an empty list.</summary>
    public void AddList(List<ulong>? values)
    {
        AddCount(values?.Count ?? 0);
        for (int i = 0; i < values?.Count; i++)
        {
            AddSigned((long)(values[i] - (i == 0 ? 0 : values[i - 1])));
        }
    }
}
