using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>What pgshim is told before a request (session_reads.c). It must begin a write, so that it is read with its Flush.</summary>
internal static class ReadOrder
{
    /// <summary>The type of orders and of verdicts.</summary>
    public const byte Type = (byte)'z';

    /// <summary>For a replica: answer once the floor is replayed.</summary>
    public static byte[] Read(ulong floor, Freshness freshness) => Build(floor, 'r', freshness);

    /// <summary>For the primary: repeat a request of a transaction that began at that time, without running its queries.</summary>
    public static byte[] Repeat(long began) => Build((ulong)began, 's', Freshness.None);

    private static byte[] Build(ulong number, char kind, Freshness freshness)
    {
        byte[] order = [(byte)'H', 0, 0, 0, 4, Type, 0, 0, 0, 14, 0, 0, 0, 0, 0, 0, 0, 0, (byte)kind, (byte)freshness];
        BinaryPrimitives.WriteUInt64LittleEndian(order.AsSpan(10), number);
        return order;
    }
}
