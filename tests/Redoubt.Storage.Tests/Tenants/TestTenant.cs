using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Net.Client;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Tenants;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>A cluster of one copy on a shared node, with its own CA and archive, and a writer of one page.</summary>
internal sealed class TestTenant
{
    private const ulong FirstRecord = 0x1000000;
    private static readonly PageKey Key = new(new RelFileLocator(1663, 5, 16384), Fork.Main, 0);

    private readonly StorageServer _server;
    private readonly string _folder;

    public TestTenant(StorageServer server, string folder, PgVersion version)
    {
        (_server, _folder) = (server, Path.Combine(folder, Id));
        Certificates = new TestCertificates(_folder, Id);
        Identity = TlsIdentity.Open(Certificates.Compute, Id);
        Options = new TenantOptions
        {
            Volume = Id,
            DataDir = server.Tenants.FolderOf(Id),
            Index = 0,
            Shape = VolumeShape.ForCopies(1),
            PgVersion = version,
            Segments = [server.GrpcEndpoint],
            Tls = TlsIdentity.Open(Certificates.Storage, Id),
            IssuerFile = Path.Combine(_folder, "membership"),
            Archive = new ArchiveOptions($"file://{ArchiveFolder}"),
            HistoryWindow = TimeSpan.FromHours(1),
        };
    }

    public string Id { get; } = Guid.NewGuid().ToString("D");

    public TenantOptions Options { get; set; }

    public TestCertificates Certificates { get; }

    /// <summary>That of its computes, which is the cluster's.</summary>
    public TlsIdentity Identity { get; }

    public Tenant Tenant { get; private set; } = null!;

    public string ArchiveFolder => Path.Combine(_folder, "archive");

    public ArchiveState Archive => Tenant.Open!.Segments[0].Archive!.State;

    /// <summary>The end of its WAL.</summary>
    public ulong End { get; set; }

    /// <summary>What the page has after its header.</summary>
    public byte[] Contents { get; set; } = [];

    public SegmentId Segment => new() { Volume = Id };

    public Task AddAsync(TenantState until = TenantState.Open)
    {
        Tenant = _server.Tenants.Add(Options);
        return UntilAsync(until);
    }

    public Task UntilAsync(TenantState state) => Wait.ForAsync(
        $"the tenant to be {state}", () => Task.FromResult((Tenant.State, Tenant.Failure)),
        now => now.State == state && Tenant.Open?.Segments[0].State().Joined != false);

    public GrpcChannel Connect(TlsIdentity? identity = null) => GrpcChannel.ForAddress(
        _server.GrpcEndpoint,
        new() { HttpHandler = TlsIdentity.Use(new() { UseProxy = false }, identity ?? Identity), DisposeHttpClient = true });

    public async Task OpenEpochAsync()
    {
        using var channel = Connect();
        var client = new SegmentService.SegmentServiceClient(channel);
        await client.OpenEpochAsync(new OpenEpochRequest
        {
            KnowsTerms = true,
            Segment = Segment,
            Epoch = 1,
            Writer = "test",
            PgVersion = (uint)Options.PgVersion,
            Copies = 1,
            WriteQuorum = 1,
            ReadQuorum = 1,
            Groups = 1,
        });
        await client.TruncateAsync(new TruncateRequest { Segment = Segment, Epoch = 1, Above = End, GroupEnd = End });
    }

    public TlsStream OpenLog()
    {
        var stream = TlsStream.Connect(_server.GrpcEndpoint.Port, LogStream.Magic, Identity);
        stream.Stream.Write(new StreamHello(LogStream.Magic, Id, 0, 1).Encode());
        stream.Acked(0);
        return stream;
    }

    /// <summary>Overwrites the page, and reads it back. All tenants use the same key and the same LSNs.</summary>
    public async Task CommitAsync()
    {
        using var stream = Append(1);
        await VerifyAsync();
    }

    /// <summary>Overwrites the page so many times, and says that this is durable.</summary>
    public TlsStream Append(int records)
    {
        var (stream, frames) = (OpenLog(), new LogFrameWriter());
        for (int i = 0; i < records; i++)
        {
            byte[] page = TestRecords.Page(0);
            RandomNumberGenerator.Fill(page.AsSpan(24));
            byte[] record = TestRecords.FullPage(Key, page);
            frames.Begin(1, new Lsn(End));
            ulong start = Math.Max(End, FirstRecord);
            (End, Contents) = (start + WalAddress.Align8((ulong)record.Length), page[24..]);
            frames.Add(LogEntryKind.WalRecord, new Lsn(start), new Lsn(End), 1, record);
            stream.Stream.Write(RawStream.Batch(frames.Finish().ToArray()));
        }

        stream.Acked(End);
        byte[] heartbeat = new byte[LogStream.BatchHeaderLength];
        LogStream.WriteBatchHeader(heartbeat, End, End, 0, 0, 0);
        stream.Stream.Write(heartbeat);
        return stream;
    }

    public async Task VerifyAsync()
    {
        byte[] key = new byte[PageKey.EncodedLength];
        Key.Write(key);
        using var channel = Connect();
        var reply = await new SegmentService.SegmentServiceClient(channel).GetPagesAsync(
            new GetPagesRequest { Segment = Segment, Epoch = 1, ReadPoint = End, CompleteAt = End, Keys = ByteString.CopyFrom(key) });
        Assert.Equal(Contents, reply.Pages.Span[24..].ToArray());
    }
}
