using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Reads what a <see cref="NumberWriter"/> wrote. The caller has checked the CRC.</summary>
internal sealed class NumberReader(byte[] bytes)
{
    private int _position;

    public bool IsAtEnd => _position == bytes.Length;

    public ulong Next()
    {
        ulong value = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte next = bytes[_position++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }
    }

    public long NextSigned()
    {
        ulong value = Next();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    public int NextCount() => (int)Next();

    public bool NextFlag() => Next() != 0;

    public RelFileLocator NextFile() => new((uint)Next(), (uint)Next(), (uint)Next());

    /// <summary>Appends a stored list to a target, which is created if it is null and the list is not empty.</summary>
    public List<ulong>? NextList(List<ulong>? into = null)
    {
        ulong value = 0;
        for (int left = NextCount(); left > 0; left--)
        {
            (into ??= []).Add(value += (ulong)NextSigned());
        }

        return into;
    }
}
