using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>The stream of a replica that follows the log (<see cref="TailStream"/>).</summary>
internal static class TailStreamHandler
{
    /// <summary>A replica that takes nothing for so long holds no thread any more; it comes again.</summary>
    private const int PatienceMs = 30_000;
    private const int LookEveryMs = 100;
    private const int IdleLookEveryMs = 1_000;

    /// <summary>Serves the stream until it ends.</summary>
    public static void Run(StreamChannel channel, Segment segment, DrillState drills)
    {
        channel.Socket.ReceiveTimeout = channel.Socket.SendTimeout = PatienceMs;
        Span<byte> from = stackalloc byte[sizeof(ulong)];
        channel.ReceiveExactly(from);
        byte[] message = GC.AllocateUninitializedArray<byte>(TailStream.HeaderLength + TailStream.MaxPayload);
        var payload = message.AsSpan(TailStream.HeaderLength);
        try
        {
            using var log = segment.FollowLog(BinaryPrimitives.ReadUInt64LittleEndian(from));
            while (!drills.Partitioned)
            {
                if (log.Read(payload) is > 0 and int length)
                {
                    Send(TailStream.Log, length);
                }
                else if (!log.AwaitMore(segment.IsQuiet ? IdleLookEveryMs : LookEveryMs) && channel.Socket.Poll(0, SelectMode.SelectRead))
                {
                    return; // all that a replica may still say is that it has gone
                }
            }
        }
        catch (Exception e) when (e is HorizonException or SegmentNotReadyException)
        {
            Send(e is HorizonException ? TailStream.Gone : TailStream.Refused, Encoding.UTF8.GetBytes(e.Message, payload));
        }

        void Send(uint kind, int length)
        {
            var whole = message.AsSpan(0, TailStream.HeaderLength + length);
            TailStream.WriteHeader(whole, kind);
            channel.Send(whole);
        }
    }
}
