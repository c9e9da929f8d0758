using System.Buffers.Binary;

namespace Redoubt.Streaming.Sinks;

/// <summary>MurmurHash2 with the seed of Kafka's Java client, and that client's choice of a partition.</summary>
internal static class Murmur2
{
    private const uint Seed = 0x9747b28c;
    private const uint Factor = 0x5bd1e995;

    /// <summary>Events without a key all go to partition 0, which keeps them in order.</summary>
    public static int PartitionOf(ReadOnlySpan<byte> key, int partitions) => key.IsEmpty ? 0 : (Hash(key) & int.MaxValue) % partitions;

    public static int Hash(ReadOnlySpan<byte> bytes)
    {
        uint hash = Seed ^ (uint)bytes.Length;
        for (; bytes.Length >= sizeof(uint); bytes = bytes[sizeof(uint)..])
        {
            uint word = BinaryPrimitives.ReadUInt32LittleEndian(bytes) * Factor;
            hash = (hash * Factor) ^ ((word ^ (word >> 24)) * Factor);
        }

        if (!bytes.IsEmpty)
        {
            for (int i = 0; i < bytes.Length; i++)
            {
                hash ^= (uint)bytes[i] << (8 * i);
            }

            hash *= Factor;
        }

        hash = (hash ^ (hash >> 13)) * Factor;
        return (int)(hash ^ (hash >> 15));
    }
}
