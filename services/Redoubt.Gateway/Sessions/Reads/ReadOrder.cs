using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>Builds pgshim's instruction for a request (pool/reads.c). It must begin a write, to be read with its Flush.</summary>
internal static class ReadOrder
{
    /// <summary>The type of orders and of verdicts.</summary>
    public const byte Type = (byte)'z';

    private const int BodyAt = 10;
    private const int BodyBytes = 23;

    /// <summary>For a replica: answer once the floor is replayed, with the primary's time unless that is 0.</summary>
    public static byte[] Read(ulong floor, Freshness freshness, long time, Interruption? stop) =>
        Build('r', floor, freshness, (ulong)time, stop);

    /// <summary>For the primary: repeat a request of that verdict's transaction, without running its queries.</summary>
    public static byte[] Repeat(Verdict last) => Build('s', (ulong)last.Began, Freshness.None, last.Proof, null);

    /// <summary>For the primary: run the request up to the interruption.</summary>
    public static byte[] Interrupt(Interruption stop) => Build('p', 0, Freshness.None, 0, stop);

    private static byte CodeOf(Interruption? stop) => stop switch
    {
        null => 0, // NO_STOP
        { IsTimeout: false } => 1, // BY_USER
        _ => 2, // BY_TIMEOUT
    };

    private static byte[] Build(char kind, ulong number, Freshness freshness, ulong second, Interruption? stop)
    {
        Span<byte> order = stackalloc byte[BodyAt + BodyBytes];
        Relay.Frames.Flush.CopyTo(order);
        order[Relay.Frames.Flush.Length] = Type;
        order[BodyAt - 1] = (byte)(sizeof(int) + BodyBytes);
        var body = order[BodyAt..];
        BinaryPrimitives.WriteUInt64LittleEndian(body, number);
        body[8] = (byte)kind;
        body[9] = (byte)freshness;
        body[10] = CodeOf(stop);
        BinaryPrimitives.WriteInt32LittleEndian(body[11..], stop?.After ?? 0);
        BinaryPrimitives.WriteUInt64LittleEndian(body[15..], second);
        return order.ToArray();
    }
}
