using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Volume;

/// <summary>One storage process: where it is, and the connection for everything but the log.</summary>
public sealed class StorageProcess : IDisposable
{
    private readonly List<GrpcChannel> _channels = [];
    private readonly Lock _gate = new();
    private readonly MemberAddress _address;
    private volatile Place _place;
    private volatile bool _saysBranchGone;

    public StorageProcess(SegmentEndpoint endpoint, int copy, TlsIdentity? identity)
    {
        Name = endpoint.Name;
        Copy = copy;
        Identity = identity;
        _address = new MemberAddress(copy, Membership.AddressOf(endpoint.Address));
        _place = Connect(endpoint.Address);
    }

    /// <summary>Raised whenever <see cref="SaysBranchGone"/> is set.</summary>
    public event Action? SaidBranchGone;

    /// <summary>Whether its last answer was <see cref="Refusal.BranchGone"/>.</summary>
    public bool SaysBranchGone
    {
        get => _saysBranchGone;
        set
        {
            _saysBranchGone = value;
            if (value)
            {
                SaidBranchGone?.Invoke();
            }
        }
    }

    public string Name { get; }

    public int Copy { get; }

    /// <summary>For everything but the log.</summary>
    public SegmentService.SegmentServiceClient Client => _place.Client;

    /// <summary>For finding places in the log.</summary>
    public SnapshotService.SnapshotServiceClient Snapshots => _place.Snapshots;

    /// <summary>For finding a time in the root's WAL.</summary>
    public HistoryService.HistoryServiceClient History => new(_place.Channel);

    /// <summary>For the load history.</summary>
    public LoadService.LoadServiceClient Load => new(_place.Channel);

    /// <summary>Where the copy is now.</summary>
    internal Uri Address => _place.Address;

    public string Host => _place.Address.Host;

    /// <summary>By which the processes know each other; null: no TLS.</summary>
    public TlsIdentity? Identity { get; }

    /// <summary>Calls and streams go to the copy's member from now on. Those on their way end as they will.</summary>
    public void Follow(VolumeConfiguration? configuration)
    {
        lock (_gate)
        {
            if (_address.Follow(configuration))
            {
                _place = Connect(new Uri(_address.Current));
            }
        }
    }

    /// <summary>Where it is now. A name that nobody resolves in time is where it was last.</summary>
    /// <exception cref="SocketException">It was never anywhere.</exception>
    public IReadOnlyList<IPEndPoint> FindAddresses(int timeoutMs)
    {
        var place = _place;
        int port = place.Address.Port;
        if (IPAddress.TryParse(place.Address.Host.Trim('[', ']'), out var address))
        {
            return [new IPEndPoint(address, port)];
        }

        using var patience = new CancellationTokenSource(timeoutMs);
        try
        {
            place.Found = [.. Dns.GetHostAddressesAsync(place.Address.Host, patience.Token).GetAwaiter().GetResult().Select(a => new IPEndPoint(a, port))];
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            if (place.Found.Count == 0)
            {
                throw e as SocketException ?? new SocketException((int)SocketError.TryAgain);
            }
        }

        return place.Found;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _channels.ForEach(c => c.Dispose());
        }
    }

    private Place Connect(Uri address)
    {
        var channel = Open(address, Identity);
        _channels.Add(channel);
        var invoker = channel.Intercept(new ReleaseCheck(Name));
        return new Place(address, channel, new(invoker), new(invoker));
    }

    private static GrpcChannel Open(Uri address, TlsIdentity? identity)
    {
        var handler = StorageChannel.Handler(identity, pingAfter: TimeSpan.FromSeconds(5));
        handler.InitialHttp2StreamWindowSize = 4 << 20;
        handler.PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan;
        return StorageChannel.Open(address, handler);
    }

    private sealed record Place(
        Uri Address, GrpcChannel Channel, SegmentService.SegmentServiceClient Client, SnapshotService.SnapshotServiceClient Snapshots)
    {
        /// <summary>Where its name led last.</summary>
        public volatile IReadOnlyList<IPEndPoint> Found = [];
    }
}
