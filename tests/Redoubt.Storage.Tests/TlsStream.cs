using System.Net.Security;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;

namespace Redoubt.Storage.Tests;

/// <summary>The other end of a raw stream with TLS around it.</summary>
internal sealed class TlsStream : IDisposable
{
    private TlsStream(WaitingStream inner, SslStream stream)
    {
        Inner = inner;
        Stream = stream;
    }

    public WaitingStream Inner { get; }

    public SslStream Stream { get; }

    /// <summary>After the handshake; the hello has not been said.</summary>
    public static TlsStream Connect(TestVolume volume, uint magic, string folder, string? belongsTo = null) =>
        Connect(volume.Server(0).GrpcEndpoint.Port, magic, TlsIdentity.Open(folder, belongsTo ?? volume.Volume));

    public static TlsStream Connect(int port, uint magic, TlsIdentity identity)
    {
        var socket = RawStream.Connect(port);
        socket.Send(BitConverter.GetBytes(magic));
        var inner = new WaitingStream(socket);
        var stream = new SslStream(inner);
        try
        {
            Wait.ForAsync("the handshake", identity.Current.AuthenticateAsClientAsync(stream)).GetAwaiter().GetResult();
            return new TlsStream(inner, stream);
        }
        catch
        {
            stream.Dispose();
            throw;
        }
    }

    /// <summary>A log stream whose first acknowledgement has come: it is served.</summary>
    public static TlsStream OpenLog(TestVolume volume, ulong epoch)
    {
        var stream = Connect(volume, LogStream.Magic, volume.Certificates.Compute);
        stream.Stream.Write(new StreamHello(LogStream.Magic, volume.Volume, 0, epoch).Encode());
        stream.Acked(0);
        return stream;
    }

    /// <summary>Reads acknowledgements until one reaches a position.</summary>
    public ulong Acked(ulong end)
    {
        byte[] ack = new byte[LogStream.AckLength];
        do
        {
            Stream.ReadExactly(ack);
        }
        while (BitConverter.ToUInt64(ack) < end);
        return BitConverter.ToUInt64(ack);
    }

    /// <summary>True when the other side ends it within the patience.</summary>
    public bool IsClosed()
    {
        byte[] buffer = new byte[4096];
        try
        {
            while (Stream.Read(buffer) > 0)
            {
                // what was answered before
            }

            return true;
        }
        catch (IOException e)
        {
            return e.InnerException is not TimeoutException;
        }
    }

    /// <summary>The beginning of a handshake, as .NET's own client writes it.</summary>
    public static byte[] ClientHello()
    {
        using var bytes = new MemoryStream();
        using var stream = new SslStream(new Recorder(bytes));
        Assert.ThrowsAny<IOException>(() => stream.AuthenticateAsClient("redoubt"));
        return bytes.ToArray();
    }

    public void Dispose() => Stream.Dispose();

    /// <summary>Takes what is written; has nothing to read.</summary>
    private sealed class Recorder(MemoryStream written) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => 0;

        public override long Position { get => 0; set => throw new NotSupportedException(); }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => 0;

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => written.Write(buffer, offset, count);
    }
}
