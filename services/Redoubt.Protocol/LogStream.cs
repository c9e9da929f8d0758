using System.Buffers.Binary;

namespace Redoubt.Protocol;

/// <summary>
/// The commit path's own wire format, on the same port as gRPC (docs/decisions/0008): after a <see cref="StreamHello"/> a writer's log stream to one
/// segment, without HTTP/2 and message objects.
/// </summary>
/// <remarks>
/// Little-endian. Batch: u32 length of what follows, u64 vdl, u64 group vdl, u64 gc horizon, u64 the writer's clock, frame (may be empty). Ack: u64 scl,
/// u64 applied, u64 epoch, u64 the clock of the newest batch that had come when the epoch was looked at: so a writer knows until when at least it was
/// the newest one, however late it reads that; u32 the room on its disk (<see cref="TightBit"/>, <see cref="LowBit"/>); u32 what replicas have
/// asked for here (<see cref="ReplicaRequests"/>), and in its highest bit whether one follows the log here (an older writer takes any change for one more checkpoint asked for); u64 the generation of the copy's configuration when it had this SCL: a writer counts it only
/// under the same one. A batch without a frame whose clock is 0 is not acknowledged. Errors close the connection; why is what SegmentService.GetState says.
/// </remarks>
public static class LogStream
{
    /// <summary><c>RDL2</c>.</summary>
    public const uint Magic = 0x324C4452;

    /// <summary>Bytes of a batch before its frame.</summary>
    public const int BatchHeaderLength = 4 + 32;

    /// <summary>Bytes of an acknowledgement.</summary>
    public const int AckLength = 48;

    /// <summary>The copy's disk is so full that relations shall not grow.</summary>
    public const uint TightBit = 1;

    /// <summary>Room on the copy's disk is running out: old versions shall go soon.</summary>
    public const uint LowBit = 2;

    /// <summary>Beside the room: the copy does not hold all pages that are assigned to it yet.</summary>
    public const uint LacksPagesBit = 4;

    /// <summary>Beside <see cref="ReplicaRequests"/>: a replica follows the log here.</summary>
    public const uint FollowedBit = 1U << 31;

    /// <summary>Writes what comes before a batch's frame.</summary>
    public static void WriteBatchHeader(Span<byte> destination, ulong vdl, ulong groupVdl, ulong gcHorizon, ulong clock, int frameLength)
    {
        BinaryPrimitives.WriteInt32LittleEndian(destination, BatchHeaderLength - 4 + frameLength);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[4..], vdl);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[12..], groupVdl);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[20..], gcHorizon);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[28..], clock);
    }

    /// <summary>Writes an acknowledgement.</summary>
    /// <param name="room"><see cref="LowBit"/> and <see cref="TightBit"/>, as they are true.</param>
    public static void WriteAck(Span<byte> destination, ulong scl, ulong applied, ulong epoch, ulong clock, uint room, ReplicaRequests requests, bool followed, ulong membership)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(destination, scl);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[8..], applied);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], epoch);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[24..], clock);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[32..], room);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[36..], requests.Bits | (followed ? FollowedBit : 0));
        BinaryPrimitives.WriteUInt64LittleEndian(destination[40..], membership);
    }
}
