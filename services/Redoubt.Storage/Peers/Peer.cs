using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Peers;

/// <summary>Another copy's process: the configured one, or who took its place since.</summary>
internal sealed class Peer : IDisposable
{
    /// <summary>Longer than any call of an idle process takes.</summary>
    private const int UnusedAfterMs = 5_000;

    private readonly Func<string, CallInvoker> _connect;
    private readonly List<GrpcChannel> _channels = [];
    private readonly Lock _gate = new();
    private readonly MemberAddress _address;
    private Clients? _clients;
    private long _usedAt;
    private bool _disposed;

    public Peer(int index, Uri endpoint, TlsIdentity? identity, DrillState drills)
        : this(index, Membership.AddressOf(endpoint))
    {
        _connect = address => Connect(address, identity, drills);
        _clients = new Clients(_connect(_address.Current));
    }

    /// <summary>One that is called otherwise than over the network.</summary>
    /// <param name="index">Which copy.</param>
    /// <param name="address">Of the configured process.</param>
    /// <param name="connect">Address to calls.</param>
    public Peer(int index, string address, Func<string, CallInvoker> connect)
        : this(index, address)
    {
        _connect = connect;
        _clients = new Clients(connect(address));
    }

    private Peer(int index, string address)
    {
        Index = index;
        _address = new MemberAddress(index, address);
        _connect = null!;
    }

    public int Index { get; }

    /// <summary>Where it is.</summary>
    public string Address => _address.Current;

    public string Name => $"storage-{Index} ({_address.Current})";

    public SegmentService.SegmentServiceClient Client => Use().Segments;

    /// <summary>For pins of snapshots.</summary>
    public SnapshotService.SnapshotServiceClient Snapshots => Use().Snapshots;

    /// <summary>Calls go to the copy's member from now on. Those on their way end as they will.</summary>
    public void Follow(VolumeConfiguration? configuration)
    {
        lock (_gate)
        {
            if (_address.Follow(configuration))
            {
                _clients = new Clients(_connect(_address.Current));
            }
        }
    }

    /// <summary>Closes connections that have had no call lately; the next call opens one. An open one costs both ends timers and pings.</summary>
    public void CloseIfUnused()
    {
        lock (_gate)
        {
            if (!_disposed && Environment.TickCount64 - _usedAt >= UnusedAfterMs)
            {
                _channels.ForEach(c => c.Dispose());
                _channels.Clear();
                _clients = null;
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            _channels.ForEach(c => c.Dispose());
        }
    }

    private Clients Use()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed && _clients is null, this);
            _usedAt = Environment.TickCount64;
            return _clients ??= new Clients(_connect(_address.Current));
        }
    }

    private CallInvoker Connect(string address, TlsIdentity? identity, DrillState drills)
    {
        var channel = GrpcChannel.ForAddress(address, new GrpcChannelOptions
        {
            // Left to itself a channel to a copy that was away for long is not tried again for up to two minutes.
            InitialReconnectBackoff = TimeSpan.FromMilliseconds(200),
            MaxReconnectBackoff = TimeSpan.FromSeconds(1),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = null, // a row of its page store may be as long as a record
            HttpHandler = TlsIdentity.Use(
                new SocketsHttpHandler
                {
                    EnableMultipleHttp2Connections = false,
                    ConnectTimeout = TimeSpan.FromSeconds(2),
                    PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5),
                    KeepAlivePingDelay = TimeSpan.FromSeconds(10),
                    KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
                    UseProxy = false,
                },
                identity),
        });
        _channels.Add(channel);
        return channel.Intercept(metadata => drills.Partitioned
            ? throw new RpcException(new Status(StatusCode.Unavailable, "partitioned (drill)"))
            : metadata);
    }

    private sealed record Clients(SegmentService.SegmentServiceClient Segments, SnapshotService.SnapshotServiceClient Snapshots)
    {
        public Clients(CallInvoker invoker)
            : this(new SegmentService.SegmentServiceClient(invoker), new SnapshotService.SnapshotServiceClient(invoker))
        {
        }
    }
}
