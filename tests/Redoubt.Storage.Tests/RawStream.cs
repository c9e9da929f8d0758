using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Redoubt.Protocol;

namespace Redoubt.Storage.Tests;

/// <summary>The other end of a raw stream, or of anything else on a storage process's port.</summary>
internal static class RawStream
{
    private static readonly TimeSpan PollFor = TimeSpan.FromMilliseconds(500);

    public static Socket Connect(TestVolume volume) => Connect(volume.Server(0).GrpcEndpoint.Port);

    public static Socket Connect(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    /// <summary>A log stream whose first acknowledgement has come: it is served.</summary>
    public static Socket OpenLog(TestVolume volume, ulong epoch)
    {
        var socket = Connect(volume);
        socket.Send(new StreamHello(LogStream.Magic, volume.Volume, 0, epoch).Encode());
        Acked(socket, 0);
        return socket;
    }

    public static byte[] Batch(byte[] frame)
    {
        byte[] batch = new byte[LogStream.BatchHeaderLength + frame.Length];
        LogStream.WriteBatchHeader(batch, 0, 0, 0, 0, frame.Length);
        frame.CopyTo(batch, LogStream.BatchHeaderLength);
        return batch;
    }

    /// <summary>Reads acknowledgements until one reaches a position.</summary>
    public static ulong Acked(Socket socket, ulong end)
    {
        var ack = new byte[LogStream.AckLength];
        while (true)
        {
            for (int have = 0; have < ack.Length;)
            {
                int n = Receive(socket, ack.AsSpan(have));
                Assert.NotEqual(0, n);
                have += n;
            }

            ulong scl = BinaryPrimitives.ReadUInt64LittleEndian(ack);
            if (scl >= end)
            {
                return scl;
            }
        }
    }

    /// <summary>Blocks until bytes come, and returns their number; 0: the other side has closed.</summary>
    /// <exception cref="TimeoutException">Nothing came.</exception>
    public static int Receive(Socket socket, Span<byte> buffer, TimeSpan? patience = null)
    {
        Wait.Until("bytes or the end of the stream", () => socket.Poll(PollFor, SelectMode.SelectRead), patience: patience);
        return socket.Receive(buffer);
    }

    /// <summary>True when the other side closes it within the patience, whatever it sends before.</summary>
    public static bool IsClosed(Socket socket, TimeSpan? patience = null)
    {
        var buffer = new byte[4096];
        try
        {
            Wait.Until(
                "the end of the stream", () => socket.Poll(PollFor, SelectMode.SelectRead) && socket.Receive(buffer) == 0,
                patience: patience);
            return true;
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown };
        }
    }
}
