using System.Buffers.Binary;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>What pgshim is told before a request (session_reads.c). It must begin a write, so that it is read with its Flush.</summary>
internal static class ReadOrder
{
    /// <summary>The type of orders and of verdicts.</summary>
    public const byte Type = (byte)'z';

    private const int BodyAt = 10;
    private const int BodyBytes = 23;
    private const int EarlierBodyBytes = 10;

    /// <summary>For a replica: answer once the floor is replayed, with the primary's time unless that is 0.</summary>
    public static byte[] Read(ulong floor, Freshness freshness, long time, Interruption? stop) =>
        Build('r', floor, freshness, (ulong)time, stop);

    /// <summary>For the primary: repeat a request of that verdict's transaction, without running its queries.</summary>
    /// <param name="last">Of the transaction.</param>
    /// <param name="isCurrent">See <see cref="Pooling.Sections.Current"/>.</param>
    public static byte[] Repeat(Verdict last, bool isCurrent) =>
        Build('s', (ulong)last.Began, Freshness.None, last.Proof, null, isCurrent ? BodyBytes : EarlierBodyBytes);

    /// <summary>For the primary: run the request up to there.</summary>
    public static byte[] Interrupt(Interruption stop) => Build('p', 0, Freshness.None, 0, stop);

    private static byte[] Build(char kind, ulong number, Freshness freshness, ulong second, Interruption? stop, int length = BodyBytes)
    {
        Span<byte> order = stackalloc byte[BodyAt + BodyBytes];
        Relay.Frames.Flush.CopyTo(order);
        (order[Relay.Frames.Flush.Length], order[BodyAt - 1]) = (Type, (byte)(sizeof(int) + length));
        var body = order[BodyAt..];
        BinaryPrimitives.WriteUInt64LittleEndian(body, number);
        (body[8], body[9], body[10]) = ((byte)kind, (byte)freshness, (byte)(stop is null ? 0 : stop.Value.IsTimeout ? 2 : 1));
        BinaryPrimitives.WriteInt32LittleEndian(body[11..], stop?.After ?? 0);
        BinaryPrimitives.WriteUInt64LittleEndian(body[15..], second);
        return order[..(BodyAt + length)].ToArray();
    }
}
