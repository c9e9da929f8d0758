using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Peers;

/// <summary>Another copy's process: the configured one, or who took its place since.</summary>
internal sealed class Peer : IDisposable
{
    /// <summary>Longer than any call of an idle process takes.</summary>
    private static readonly TimeSpan UsualKept = TimeSpan.FromSeconds(5);

    /// <summary>Longer than the archive's polls are apart: a handshake costs as much as ten calls.</summary>
    private static readonly TimeSpan QuietKept = TimeSpan.FromSeconds(70);

    /// <summary>Longer than the polls of an idle tenant in a pool are apart. The server closes a connection after 130 s.</summary>
    private static readonly TimeSpan SharedKept = TimeSpan.FromSeconds(120);

    private readonly MemberAddress _address;
    private readonly WorkBudget? _budget;
    private readonly PeerConnection _usual;

    /// <summary>For the polls of an idle process. It sends no pings, whose timer alone would wake the process every second.</summary>
    private readonly PeerConnection _quiet;

    public Peer(int index, Uri endpoint, TlsIdentity? identity, DrillState drills, WorkBudget? budget = null)
    {
        (Index, _budget) = (index, budget);
        _address = new MemberAddress(index, Membership.AddressOf(endpoint));
        _usual = new PeerConnection(() => Connect(Address, identity, drills, pingAfter: TimeSpan.FromSeconds(10)));
        _quiet = new PeerConnection(() => Connect(Address, identity, drills, pingAfter: Timeout.InfiniteTimeSpan));
    }

    /// <summary>One that is called otherwise than over the network.</summary>
    /// <param name="index">Which copy.</param>
    /// <param name="address">Of the configured process.</param>
    /// <param name="connect">Address to calls.</param>
    public Peer(int index, string address, Func<string, CallInvoker> connect)
    {
        Index = index;
        _address = new MemberAddress(index, address);
        _usual = _quiet = new PeerConnection(() => (connect(Address), null));
    }

    public int Index { get; }

    /// <summary>The newest generation that restored the volume, of all configurations that were followed.</summary>
    public ulong Restored { get; private set; }

    /// <summary>Where it is.</summary>
    public string Address => _address.Current;

    public string Name => $"storage-{Index} ({_address.Current})";

    public SegmentService.SegmentServiceClient Client => new(Invoker);

    /// <summary>For pins of snapshots.</summary>
    public SnapshotService.SnapshotServiceClient Snapshots => new(Invoker);

    /// <summary>For the catalog of branches.</summary>
    public BranchService.BranchServiceClient Branches => new(Invoker);

    /// <summary>For what the root's WAL tells.</summary>
    public HistoryService.HistoryServiceClient History => new(Invoker);

    /// <summary>For the load history.</summary>
    public LoadService.LoadServiceClient Load => new(Invoker);

    private CallInvoker Invoker => (_budget is { IsQuiet: true } ? _quiet : _usual).Use().Intercept(new ReleaseCheck($"storage-{Index}"));

    /// <summary>Calls go to the copy's member from now on. Those on their way end as they will.</summary>
    public void Follow(VolumeConfiguration? configuration)
    {
        lock (_address)
        {
            Restored = Math.Max(Restored, configuration?.Restored ?? 0);
            if (_address.Follow(configuration))
            {
                Reconnect();
            }
        }
    }

    /// <summary>The next call looks its address up again.</summary>
    public void Reconnect()
    {
        _usual.Renew();
        _quiet.Renew();
    }

    /// <summary>A call got no answer. Without pings, nothing else would end a connection to a machine that is gone.</summary>
    public void Failed() => _quiet.Renew();

    /// <summary>Closes connections that have had no call lately; the next call opens one.</summary>
    public void CloseIfUnused(bool isShared)
    {
        _quiet.CloseIfUnused(isShared ? SharedKept : QuietKept);
        if (_budget is { IsQuiet: true })
        {
            _usual.CloseIfUnused(UsualKept);
        }
    }

    public void Dispose()
    {
        _usual.Dispose();
        _quiet.Dispose();
    }

    private static (CallInvoker, IDisposable) Connect(string address, TlsIdentity? identity, DrillState drills, TimeSpan pingAfter)
    {
        var handler = StorageChannel.Handler(identity, pingAfter);
        handler.PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5);
        var channel = StorageChannel.Open(new Uri(address), handler, longestBackoffMs: 1_000);
        var invoker = channel.Intercept(metadata => drills.Partitioned
            ? throw new RpcException(new Status(StatusCode.Unavailable, "partitioned (drill)"))
            : metadata);
        return (invoker, channel);
    }
}
