using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>The stream of a peer that is rebuilt (<see cref="StoreStream"/>).</summary>
internal static class StoreStreamHandler
{
    /// <summary>Serves the stream until it ends.</summary>
    public static void Run(StreamChannel channel, Segment segment, DrillState drills)
    {
        channel.Socket.ReceiveTimeout = channel.Socket.SendTimeout = StoreStream.PatienceMs;
        var last = new StoreChunk();
        try
        {
            foreach (var (file, data) in segment.ReadStore(StoreStream.Receive(channel, StoreRequest.Parser).Held))
            {
                if (drills.Partitioned)
                {
                    return;
                }

                StoreStream.Send(channel, new StoreChunk { File = file, Length = (uint)data.Length });
                channel.Send(data.Span);
            }
        }
        catch (Exception e) when (e is SegmentNotReadyException or StoreCorruptException or RocksDbException or IOException or UnauthorizedAccessException)
        {
            last.Failure = e.Message;
        }

        StoreStream.Send(channel, last);
    }
}
