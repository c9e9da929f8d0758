using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Volume;
using Redoubt.Local.Clusters;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>A port that page streams connect to, and that behaves as a segment does that is well, that is silent, or whose machine has gone.</summary>
internal sealed class FakeSegment : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly List<Socket> _sockets = [];
    private readonly StorageProcess _process;
    private readonly string _volume = Guid.NewGuid().ToString();
    private readonly ClusterPaths? _tls;
    private int _accepted;

    /// <param name="isWell">It answers. Otherwise it takes connections and says nothing.</param>
    /// <param name="hasGone">Nothing answers a connection: its packets get lost.</param>
    /// <param name="tls">It shakes hands, and is silent only then.</param>
    public FakeSegment(bool isWell = false, bool hasGone = false, bool tls = false)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen(hasGone ? 0 : 100);
        EndPoint = (IPEndPoint)_listener.LocalEndPoint!;
        if (tls)
        {
            _tls = new ClusterPaths(Directory.CreateTempSubdirectory("redoubt-fake-").FullName);
            ClusterCertificates.Ensure(_tls, Guid.Parse(_volume), DateTimeOffset.UtcNow, isDown: true);
        }

        var identity = _tls is null ? null : TlsIdentity.Open(_tls.TlsOf(ClusterPaths.ComputeRole), _volume);
        _process = new StorageProcess(new SegmentEndpoint("fake", new Uri($"http://127.0.0.1:{EndPoint.Port}")), 0, identity);
        Segment = new GrpcSegment(_process, _volume, 0, VolumeShape.ForCopies(1), PgVersion.Pg17, "test");
        if (hasGone)
        {
            FillQueue();
        }

        if (isWell || tls)
        {
            new Thread(() => Accept(isWell)) { IsBackground = true }.Start();
        }
    }

    public IPEndPoint EndPoint { get; }

    public GrpcSegment Segment { get; }

    /// <summary>How many connections it has accepted.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    public SegmentLatency Latency { get; } = new();

    public ReadTarget Target => new(Segment, Latency, Behind: 0);

    /// <summary>Makes the status and the body of the reply for some keys; without it, every page is of 42s.</summary>
    public Func<PageKey[], (uint Status, byte[] Body)>? Answer { get; set; }

    /// <summary>The disk wait that its replies report (ms).</summary>
    public double DiskMs { get; set; }

    public void Dispose()
    {
        _listener.Dispose();
        _sockets.ForEach(s => s.Dispose());
        _process.Dispose();
        if (_tls is not null)
        {
            Directory.Delete(_tls.Folder, recursive: true);
        }
    }

    /// <summary>When a listening socket's queue is full, the kernel drops whoever knocks, as a network does to a machine that has gone.</summary>
    private void FillQueue()
    {
        while (true)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(socket);
            var connecting = socket.ConnectAsync(EndPoint);
            if (!connecting.Wait(200))
            {
                return;
            }
        }
    }

    private void Accept(bool isWell)
    {
        try
        {
            while (true)
            {
                var socket = _listener.Accept();
                Interlocked.Increment(ref _accepted);
                new Thread(() => Serve(socket, isWell)) { IsBackground = true }.Start();
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It is disposed of.
        }
    }

    private void Serve(Socket socket, bool isWell)
    {
        using (socket)
        using (var plain = new NetworkStream(socket))
        {
            try
            {
                Stream stream = plain;
                if (_tls is not null)
                {
                    plain.ReadExactly(new byte[StreamHello.MagicLength]);
                    var secure = new SslStream(plain);
                    TlsIdentity.Open(_tls.TlsOf(ClusterPaths.StorageRole), _volume).Current.AuthenticateAsServerAsync(secure).GetAwaiter().GetResult();
                    stream = secure;
                }

                byte[] prefix = new byte[StreamHello.PrefixLength];
                stream.ReadExactly(prefix);
                stream.ReadExactly(new byte[BinaryPrimitives.ReadInt32LittleEndian(prefix.AsSpan(4))]);
                while (true)
                {
                    byte[] request = new byte[PageStream.MaxRequest];
                    stream.ReadExactly(request, 0, 4);
                    int length = BinaryPrimitives.ReadInt32LittleEndian(request);
                    stream.ReadExactly(request, 4, length);
                    int pages = (length + 4 - PageStream.RequestHeaderLength) / PageKey.EncodedLength * PageRedo.PageSize;
                    byte[] reply = new byte[PageStream.ReplyHeaderLength + pages];
                    reply.AsSpan(PageStream.ReplyHeaderLength).Fill(42);
                    while (!isWell)
                    {
                        stream.ReadExactly(request, 0, 1); // until the compute closes it
                    }

                    uint status = PageStream.Pages;
                    if (Answer is { } answer)
                    {
                        var keys = request[PageStream.RequestHeaderLength..(length + 4)].Chunk(PageKey.EncodedLength);
                        (status, byte[] body) = answer([.. keys.Select(key => PageKey.Read(key))]);
                        (reply, pages) = ([.. new byte[PageStream.ReplyHeaderLength], .. body], body.Length);
                    }

                    PageStream.WriteReply(reply, BinaryPrimitives.ReadUInt32LittleEndian(request.AsSpan(4)), status, pages);
                    PageStream.WriteDiskWait(reply, DiskMs);
                    stream.Write(reply);
                }
            }
            catch (IOException)
            {
                // The compute closed it.
            }
        }
    }
}
