using System.Buffers.Binary;
using System.Text;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol;

/// <summary>
/// What a raw stream on the gRPC port begins with (docs/decisions/0008): a magic number instead of HTTP/2's preface says which kind it is, the rest
/// which segment it is for.
/// </summary>
/// <remarks>Little-endian: u32 magic, u32 length of what follows, u64 epoch, u32 group, u16 length and bytes of the volume id; then, if the
/// top bit of that length is set, u64 <see cref="Run"/>; then, with a <see cref="Vote"/>, u64 generation and the bytes of the disk id. With TLS the magic number comes
/// first in clear, then the handshake, then all of the hello.</remarks>
/// <param name="Magic"><see cref="LogStream.Magic"/>, <see cref="PageStream.Magic"/>, <see cref="TailStream.Magic"/> or <see cref="StoreStream.Magic"/>.</param>
/// <param name="Volume">Volume id.</param>
/// <param name="Group">Protection group.</param>
/// <param name="Epoch">The caller's.</param>
public sealed record StreamHello(uint Magic, string Volume, int Group, ulong Epoch)
{
    /// <summary>Bytes before what the length counts.</summary>
    public const int PrefixLength = 8;

    /// <summary>Bytes of the magic number.</summary>
    public const int MagicLength = 4;

    /// <summary>What follows is not longer (bytes).</summary>
    public const int MaxLength = 1024;

    private const int FixedLength = 14;
    private const int HasRunBit = 0x8000;

    /// <summary>The <see cref="SegmentState.Run"/> whose history the caller has checked. Any other run refuses the stream; 0: none does.</summary>
    public ulong Run { get; init; }

    /// <summary>Of a log stream: as whose vote the writer counts its acknowledgements. Any other disk or generation refuses the stream.</summary>
    public Vote? Vote { get; init; }

    /// <summary>The whole hello.</summary>
    public byte[] Encode()
    {
        int volumeLength = Encoding.UTF8.GetByteCount(Volume);
        int runAt = PrefixLength + FixedLength + volumeLength, voteAt = runAt + (Run == 0 ? 0 : 8);
        var hello = new byte[voteAt + (Vote is null ? 0 : 8 + Encoding.UTF8.GetByteCount(Vote.Disk))];
        BinaryPrimitives.WriteUInt32LittleEndian(hello, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(hello.AsSpan(4), hello.Length - PrefixLength);
        BinaryPrimitives.WriteUInt64LittleEndian(hello.AsSpan(8), Epoch);
        BinaryPrimitives.WriteInt32LittleEndian(hello.AsSpan(16), Group);
        BinaryPrimitives.WriteUInt16LittleEndian(hello.AsSpan(20), (ushort)(volumeLength | (Run == 0 ? 0 : HasRunBit)));
        Encoding.UTF8.GetBytes(Volume, hello.AsSpan(22));
        if (Run != 0)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(hello.AsSpan(runAt), Run);
        }

        if (Vote is not null)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(hello.AsSpan(voteAt), Vote.Generation);
            Encoding.UTF8.GetBytes(Vote.Disk, hello.AsSpan(voteAt + 8));
        }

        return hello;
    }

    /// <summary>Reads a hello after its prefix; null when it is none.</summary>
    public static StreamHello? Decode(uint magic, ReadOnlySpan<byte> body)
    {
        if (body.Length < FixedLength)
        {
            return null;
        }

        ulong epoch = BinaryPrimitives.ReadUInt64LittleEndian(body);
        int group = BinaryPrimitives.ReadInt32LittleEndian(body[8..]);
        int lengthAndBit = BinaryPrimitives.ReadUInt16LittleEndian(body[12..]);
        int volumeLength = lengthAndBit & ~HasRunBit, runLength = (lengthAndBit & HasRunBit) == 0 ? 0 : 8;
        int voteLength = body.Length - FixedLength - volumeLength - runLength;
        if (voteLength is not (0 or > 8))
        {
            return null;
        }

        var vote = body[^voteLength..];
        return new StreamHello(magic, Encoding.UTF8.GetString(body.Slice(FixedLength, volumeLength)), group, epoch)
        {
            Run = runLength == 0 ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(body[(FixedLength + volumeLength)..]),
            Vote = vote.IsEmpty ? null : new Vote { Generation = BinaryPrimitives.ReadUInt64LittleEndian(vote), Disk = Encoding.UTF8.GetString(vote[8..]) },
        };
    }
}
