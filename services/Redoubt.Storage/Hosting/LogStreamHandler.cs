using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Hosting;

/// <summary>
/// A writer's log stream (<see cref="LogStream"/>). One thread does everything that a commit waits for: it receives what has come, writes it with one write
/// and one <c>fdatasync</c>, and acknowledges. What comes meanwhile waits in the socket for the next round.
/// </summary>
internal static class LogStreamHandler
{
    /// <summary>A new compute waits until all log is applied: so much of it (bytes) may wait, then the writer waits for the apply.</summary>
    private const ulong MaxApplyLag = 8 << 20;

    /// <summary>In milliseconds: longer than a batch takes to be applied, so that the lag is bounded, and not so long that a store which hangs ends commits.</summary>
    private const int LongestWaitForApply = 1_000;

    /// <summary>Serves the stream until it ends.</summary>
    public static void Run(StreamChannel channel, Segment segment, StreamHello hello, DrillState drills)
    {
        if (hello is { Vote: not null, Run: 0 })
        {
            // It has opened its epoch before this process was upgraded.
            throw new SegmentNotReadyException(NotReadyReason.Joining, Releases.TooOld("the compute"));
        }

        var reader = new LogStreamReader(channel);
        var session = segment.OpenAppend(hello.Epoch, hello.Vote);
        using var acks = new LogStreamAcks(segment, session, channel, drills);
        try
        {
            session.OnWake = acks.Send;
            acks.Send();
            var frames = new List<PendingAppend>();
            while (reader.Receive())
            {
                using var batch = segment.Silence.Serve();
                bool any = false, isAsked = false;
                long bytes = 0;
                ulong vdl = 0, groupVdl = 0, gcHorizon = 0;
                while (reader.TryReadBatch(out var header, out var frame))
                {
                    any = true;
                    vdl = BinaryPrimitives.ReadUInt64LittleEndian(header);
                    groupVdl = BinaryPrimitives.ReadUInt64LittleEndian(header[8..]);
                    gcHorizon = BinaryPrimitives.ReadUInt64LittleEndian(header[16..]);
                    if (BinaryPrimitives.ReadUInt64LittleEndian(header[24..]) is > 0 and var clock)
                    {
                        acks.Clock = clock;
                        isAsked = true;
                    }

                    if (frame.Length > 0)
                    {
                        frames.Add(PendingAppend.Parse(frame, session));
                        bytes += frame.Length;
                    }
                }

                if (any)
                {
                    segment.Hear(session, vdl, groupVdl, gcHorizon);
                }

                if (frames.Count > 0)
                {
                    segment.Log.Append(frames); // acknowledges by way of the session
                    frames.Clear();
                    segment.AwaitApply(session, MaxApplyLag, LongestWaitForApply);
                    segment.AwaitRoom(session, bytes);
                }
                else if (isAsked)
                {
                    acks.Send();
                }
            }
        }
        finally
        {
            session.OnWake = null;
            segment.CloseAppend(session);
        }
    }
}
