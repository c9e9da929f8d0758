using System.Buffers.Binary;

namespace Redoubt.Compute.Postgres;

/// <summary>A pg_filenode.map (<c>RelMapFile</c>, utils/cache/relmapper.c): magic, count, then pairs of OID and file number.</summary>
internal static class RelationMap
{
    private const int Magic = 0x592717; // RELMAPPER_FILEMAGIC
    private const int PairBytes = 8;

    /// <summary>File numbers by OID.</summary>
    public static Dictionary<uint, uint> Parse(ReadOnlySpan<byte> map)
    {
        if (map.Length < PairBytes || Word(map, 0) != Magic || Word(map, 1) >= map.Length / PairBytes)
        {
            throw new PostgresException("a pg_filenode.map is damaged");
        }

        var files = new Dictionary<uint, uint>();
        for (int pair = 1; pair <= Word(map, 1); pair++)
        {
            files[Word(map, 2 * pair)] = Word(map, (2 * pair) + 1);
        }

        return files;
    }

    private static uint Word(ReadOnlySpan<byte> map, int index) => BinaryPrimitives.ReadUInt32LittleEndian(map[(sizeof(uint) * index)..]);
}
