using System.Net;
using System.Net.Sockets;
using Grpc.Net.Client;
using Redoubt.Local.Children;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A volume of real storage servers in this process, on loopback and real files.</summary>
internal sealed class TestVolume : IAsyncDisposable
{
    /// <summary>For work of the background threads, which get about a hundredth of a busy processor.</summary>
    public static readonly TimeSpan BackgroundPatience = TimeSpan.FromMinutes(5);

    private readonly string _root = Path.Combine(Path.GetTempPath(), "redoubt-storage-" + Guid.NewGuid().ToString("N")[..12]);
    private readonly StorageServer?[] _servers;
    private readonly GrpcChannel?[] _channels;
    private readonly int[] _ports;
    private readonly int[] _starts;
    private readonly TestIssuer _issuer;
    private readonly TestCertificates? _certificates;
    private bool _issues;

    private TestVolume(VolumeShape shape, Func<StorageOptions, StorageOptions> change, bool tls)
    {
        Volume = Root;
        Shape = shape;
        Change = change;
        HasTls = tls;
        Directory.CreateDirectory(_root);
        _certificates = tls ? new TestCertificates(Path.Combine(_root, "tls"), Root) : null;
        _servers = new StorageServer?[shape.Copies];
        _channels = new GrpcChannel?[shape.Copies];
        _starts = new int[shape.Copies];
        _ports = FreePorts.Take(shape.Copies);
        _issuer = new TestIssuer(
            Root, shape, Path.Combine(_root, "membership"), () => [.. _channels.Index().Where(c => c.Item is not null).Select(c => new StorageTarget(c.Index, new(c.Item)))]);
    }

    public VolumeShape Shape { get; }

    /// <summary>What is unusual about the options of servers that are started from now on.</summary>
    public Func<StorageOptions, StorageOptions> Change { get; set; }

    /// <summary>A copy that starts while this is above 0 has it as a pool's quota, and follows its changes.</summary>
    public long QuotaBytes { get; set; }

    public bool HasTls { get; }

    /// <summary>What requests name: <see cref="Root"/>, or a branch (<see cref="Of"/>).</summary>
    public string Volume { get; private set; }

    /// <summary>What writers say.</summary>
    public PgVersion Version { get; set; } = PgVersion.Pg17;

    public string Root { get; } = Guid.NewGuid().ToString("D");

    /// <summary>Of the volume's processes, when it has TLS.</summary>
    public TestCertificates Certificates => _certificates ?? throw new InvalidOperationException("the volume has no TLS");

    public static async Task<TestVolume> StartAsync(int copies, int groups = 1, Func<StorageOptions, StorageOptions>? change = null, bool tls = false, bool untilJoined = true)
    {
        var volume = new TestVolume(VolumeShape.ForCopies(copies, groups), change ?? (o => o), tls);
        for (int i = 0; i < copies; i++)
        {
            await volume.StartAsync(i);
        }

        if (untilJoined)
        {
            volume._issues = true;
            volume._issuer.Wake();
            await volume.UntilSettledAsync();
        }

        return volume;
    }

    /// <summary>The same servers as the copies of a branch. The result is not disposed.</summary>
    public TestVolume Of(string branch)
    {
        var view = (TestVolume)MemberwiseClone();
        view.Volume = branch;
        return view;
    }

    /// <summary>Has the issuer look at the processes again.</summary>
    public void WakeIssuer() => _issuer.Wake();

    /// <summary>Has the issuer change the layout of pages, and waits until every copy holds what it should and nothing else.</summary>
    public async Task ChangeLayoutAsync(PageLayout layout)
    {
        _issuer.Layout = layout;
        _issuer.Wake();
        await Wait.ForAsync(
            $"the layout {layout}",
            () => Task.FromResult(string.Join("; ", _servers.Select(s => s!.Host.Segments[0].Core.Ledger)
                .Select(l => $"{l.Members.Generation} {l.Shards.Pages.Held} {l.Shards.PartitionProblem}"))),
            _ => _issuer.Settled.IsCompleted && _servers.All(s => !s!.Host.Segments[0].Core.Ledger.Shards.HasPartitionWork
                && s.Host.Branches.Members.Incomplete == 0));
    }

    /// <summary>Waits until every copy that runs is a member.</summary>
    public Task UntilSettledAsync() => Wait.ForAsync("all copies to join", _issuer.Settled);

    public SegmentId Id(int group = 0) => new() { Volume = Volume, Group = (uint)group };

    public string DataDir(int index) => Path.Combine(_root, $"storage-{index}");

    public StorageServer Server(int index) => _servers[index] ?? throw new InvalidOperationException($"storage-{index} is down");

    public StorageOptions Options(int index) => Change(new StorageOptions
    {
        Name = $"storage-{index}",
        Volume = Root,
        DataDir = DataDir(index),
        Index = index,
        Zone = ((char)('a' + (index % 3))).ToString(),
        Listen = new IPEndPoint(IPAddress.Loopback, _ports[index]),
        HttpListen = new IPEndPoint(IPAddress.Loopback, 0),
        Shape = Shape,
        PgVersion = PgVersion.Pg17,
        Segments = [.. _ports.Select(p => Address(p))],
        LogFileBytes = 1 << 20,
        Tls = HasTls ? TlsIdentity.Open(Certificates.Storage, Root) : null,
        GatherFor = TimeSpan.FromMilliseconds(50),
        GossipEvery = TimeSpan.FromMilliseconds(200),
        IdleAfter = TimeSpan.FromHours(1),
        LogSilence = TimeSpan.FromMinutes(5), // a test's writer sends no heartbeats
        ScrubBytesPerSecond = 0,
    });

    /// <summary>Starts a copy. A member votes only once its disk has been compared, which the issuer does at once.</summary>
    public async Task StartAsync(int index)
    {
        await LaunchAsync(index);
        if (_issues)
        {
            await Until(
                () => Task.FromResult(!Server(index).Host.Segments.Select(s => s.State()).Any(IsUncheckedMember)),
                $"the disk of storage-{index} is checked");
        }

        bool IsUncheckedMember(SegmentState state) =>
            state.Unchecked && new Quorum(state.Configuration, Shape, (int)state.Segment.Group).SeatOf(state.Disk).InMembers;
    }

    /// <summary>Starts a copy, and does not wait for its vote.</summary>
    public async Task LaunchAsync(int index)
    {
        var options = Options(index);
        var tenant = options.Tenant with { Share = QuotaBytes > 0 ? new Pools.PoolShare(options.Node, () => QuotaBytes) : null };
        _servers[index] = await StorageServer.StartAsync(options.Node, tenant, default);
        _starts[index]++;
        _channels[index] = Channel(index, HasTls ? TlsIdentity.Open(Certificates.Compute, Root) : null);
        if (_issues)
        {
            _issuer.Wake();
        }
    }

    /// <summary>A gRPC channel to a copy.</summary>
    public GrpcChannel Channel(int index, TlsIdentity? identity)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        return GrpcChannel.ForAddress(Address(_ports[index]), new GrpcChannelOptions
        {
            HttpHandler = TlsIdentity.Use(handler, identity),
            MaxReceiveMessageSize = 80 << 20,
            MaxSendMessageSize = 80 << 20,
        });
    }

    public async Task StopAsync(int index)
    {
        _channels[index]?.Dispose();
        _channels[index] = null;
        if (_servers[index] is { } server)
        {
            _servers[index] = null;
            await server.DisposeAsync();
        }
    }

    public void Wipe(int index) => Directory.Delete(DataDir(index), recursive: true);

    public SegmentService.SegmentServiceClient Client(int index) =>
        new(_channels[index] ?? throw new InvalidOperationException($"storage-{index} is down"));

    public BranchService.BranchServiceClient Branches(int index) =>
        new(_channels[index] ?? throw new InvalidOperationException($"storage-{index} is down"));

    public bool IsUp(int index) => _servers[index] is not null;

    /// <summary>How often a copy has been started.</summary>
    public int Starts(int index) => _starts[index];

    public SnapshotService.SnapshotServiceClient Snapshots(int index) =>
        new(_channels[index] ?? throw new InvalidOperationException($"storage-{index} is down"));

    public async Task<SegmentState> StateAsync(int index, int group = 0) => await Client(index).GetStateAsync(Id(group));

    private Uri Address(int port) => new($"{(HasTls ? "https" : "http")}://127.0.0.1:{port}");

    public OpenEpochRequest EpochRequest(ulong epoch, int group = 0) => new()
    {
        KnowsTerms = true,
        Segment = Id(group),
        Epoch = epoch,
        Writer = "test",
        PgVersion = (uint)Version,
        Copies = (uint)Shape.Copies,
        WriteQuorum = (uint)Shape.WriteQuorum,
        ReadQuorum = (uint)Shape.ReadQuorum,
        Groups = (uint)Shape.Groups,
    };

    /// <summary>Flushes the page stores of some copies at an end of the log, and waits until the log before is removed.</summary>
    public async Task UntilTrimmedAsync(int[] copies, ulong end)
    {
        foreach (int i in copies)
        {
            await UntilAppliedAsync(i, end);
            Server(i).Host.Segments[0].FlushNow();
            await Until(async () => (await StateAsync(i)).LogStart > 0, "log is removed");
        }
    }

    /// <summary>Waits until a copy has applied the log up to exactly this end, without a read that hurries it.</summary>
    public Task UntilAppliedAsync(int index, ulong end, int group = 0) => Wait.ForAsync(
        $"storage-{index} to apply {new Lsn(end)}", () => StateAsync(index, group), s => s.Applied == end, s => s.Applied,
        BackgroundPatience);

    /// <summary>The shared wait, for a condition that is named by a clause.</summary>
    public static Task Until(Func<Task<bool>> condition, string what, TimeSpan? patience = null) =>
        Wait.UntilAsync($"'{what}'", condition, patience: patience);

    public async ValueTask DisposeAsync()
    {
        await _issuer.DisposeAsync();
        for (int i = 0; i < _servers.Length; i++)
        {
            await StopAsync(i);
        }

        Directory.Delete(_root, recursive: true);
    }
}
