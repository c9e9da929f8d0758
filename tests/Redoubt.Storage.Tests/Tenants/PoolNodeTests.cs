using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Redoubt.Archive;
using Redoubt.Control.Environments;
using Redoubt.Control.Restores;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Pools;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tests.Branches;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>The orders of a pool's node.</summary>
public sealed class PoolNodeTests : IAsyncLifetime
{
    private const string Pool = "6b1f1c52-0d0e-4c57-9d0b-38a1f0c2e738";

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-pool-").FullName;
    private readonly List<GrpcChannel> _channels = [];
    private PoolOptions _options = null!;
    private StorageServer? _server;

    private PoolService.PoolServiceClient Client { get; set; } = null!;

    private TenantFolders Folders => new(_options.DataDir);

    public async ValueTask InitializeAsync()
    {
        _options = new PoolOptions
        {
            Pool = Pool,
            Name = "node-0",
            DataDir = Path.Combine(_folder, "node"),
            RunDir = Path.Combine(_folder, "run"),
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            HttpListen = new IPEndPoint(IPAddress.Loopback, 0),
            Tls = TlsIdentity.Open(new TestCertificates(Path.Combine(_folder, Pool), Pool).Storage, Pool),
            Seal = new ObjectSeal(new byte[32]),
            Drills = true,
        };
        await RestartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Tenants_come_back_without_an_order_and_damage_stops_only_its_own()
    {
        TenantOrder sound = await OpenAsync(), stopped = await OpenAsync(), forgotten = await OpenAsync(), damaged = await OpenAsync();
        string[] disks = [await DiskAsync(sound), await DiskAsync(forgotten)];
        await Client.StopTenantAsync(new() { Id = stopped.Id, Run = 1 });
        await StopAsync();
        Assert.Empty(Directory.GetFiles(_options.RunDir, "*", SearchOption.AllDirectories));
        using var stored = JsonDocument.Parse(await File.ReadAllTextAsync(Folders.OrderOf(sound.Id)));
        Assert.DoesNotContain("PRIVATE", Encoding.ASCII.GetString(stored.RootElement.GetProperty("order").GetBytesFromBase64()));
        File.Copy(Folders.OrderOf(sound.Id), Folders.OrderOf(forgotten.Id), overwrite: true);
        await File.WriteAllTextAsync(Path.Combine(Folders.DataOf(damaged.Id), "group-0", SegmentFile.FileName), "garbage");

        await RestartAsync();

        await UntilAsync(sound, TenantPhase.Open);
        await UntilAsync(stopped, TenantPhase.Stopped);
        await UntilAsync(damaged, TenantPhase.Broken);
        Assert.Contains("tenant.json cannot be read", (await UntilAsync(forgotten, TenantPhase.Broken)).Message);
        await OpenAsync(forgotten);
        Assert.Equal(disks, (string[])[await DiskAsync(sound), await DiskAsync(forgotten)]);
    }

    [Fact]
    public async Task A_late_order_neither_revives_a_deleted_copy_nor_touches_its_successor()
    {
        var first = await OpenAsync();
        string disk = await DiskAsync(first);
        var second = new TenantOrder(first) { Id = { Placement = $"{Guid.NewGuid()}" }, Revision = 5, Run = 2 };
        Assert.Equal(StatusCode.Aborted, await RefusalAsync(first));
        Assert.Equal(StatusCode.AlreadyExists, await RefusalAsync(second));

        await Client.DeleteTenantAsync(first.Id);
        await RestartAsync();
        Assert.Equal(StatusCode.NotFound, await RefusalAsync(new TenantOrder(first) { Revision = 9 }));
        Assert.Empty(Directory.GetFileSystemEntries(Folders.TombstoneOf(first.Id)));
        await OpenAsync(second);
        await Client.DeleteTenantAsync(first.Id);
        await Client.StopTenantAsync(new() { Id = first.Id, Run = 2 });
        await Client.StopTenantAsync(new() { Id = second.Id, Run = 1 });

        Assert.NotEqual(disk, await DiskAsync(second));
    }

    [Fact]
    public async Task A_tenant_manages_nothing_and_the_pool_reads_nothing()
    {
        var tenant = await OpenAsync();
        var (asTenant, asPool) = (Connect(tenant.Id.Volume), Connect(Pool));
        foreach (var (channel, service) in new[] { (asTenant, PoolService.Descriptor), (asPool, SegmentService.Descriptor) })
        {
            foreach (var method in service.Methods)
            {
                var error = await BranchCertificateTests.ErrorOfAsync(channel, method, tenant.Id.Volume);
                Assert.Equal(StatusCode.PermissionDenied, error?.StatusCode);
            }
        }

        using var http = new HttpClient(Handler(tenant.Id.Volume)) { DefaultRequestVersion = HttpVersion.Version20 };
        Assert.Empty(await http.GetStringAsync(new Uri(_server!.GrpcEndpoint, $"/tenants/{tenant.Id.Volume}/status")));
    }

    [Fact]
    public async Task A_tenant_leaves_connections_to_its_neighbours()
    {
        _options = _options with { MaxConnections = 16 };
        await RestartAsync();
        TenantOrder greedy = await OpenAsync(), other = await OpenAsync();

        var refused = await Assert.ThrowsAsync<RpcException>(() => Task.WhenAll(Enumerable.Range(0, 16).Select(_ => DiskAsync(greedy))));

        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
        Assert.NotEmpty(await DiskAsync(other));
    }

    [Fact]
    public async Task An_order_reaches_no_file_and_no_identity_of_the_node()
    {
        var order = NewOrder();
        order.Files["/restore"] = ByteString.CopyFromUtf8(RestoreDocument.FromArchive(Pool, new($"file://{_folder}", null, 1, 2)).ToJson());
        (string Name, string Value)[] settings =
        [
            (Variables.DataDir, _folder), (Variables.TlsDir, "/../other/tls"), (Variables.TlsDir, "/.. "),
            (Variables.ArchiveKeyFile, "key"), (Variables.Archive, $"file://{_folder}"), (Variables.RestoreFile, "/restore"),
            (Variables.Archive, "s3://bucket/a?endpoint=http://127.0.0.1:1"),
            (Variables.RepairArchive, "s3://bucket/a?endpoint=http://127.0.0.1:1&credentials=/a&%63redentials=/%2E%2E/other"),
        ];
        foreach (var (name, value) in settings)
        {
            // It is not to run, whatever the node makes of it.
            Assert.Equal(StatusCode.InvalidArgument, await RefusalAsync(new(order) { Run = 0, Variables = { [name] = value } }));
        }

        Assert.Equal(StatusCode.InvalidArgument, await RefusalAsync(new TenantOrder(order) { Id = { Placement = "../x" } }));
        order.Files.Clear();
        await Client.PutTenantAsync(order);
        Assert.Contains(_options.RunDir, (await UntilAsync(order, TenantPhase.Broken)).Message);
    }

    [Fact]
    public async Task Format_1_opens_only_as_its_own_node_with_its_own_key()
    {
        await StopAsync();
        string fixture = Path.Combine(RepositoryLayout.Root, "tests", "releases", "pool-format-1");
        var id = new TenantId { Volume = "0f8fad5b-d9cb-469f-a165-70867728950e", Placement = "7c9e6679-7425-40de-944b-e07fc1f90ae7" };
        Directory.CreateDirectory(Folders.Of(id));
        File.Copy(Path.Combine(fixture, "tenant.json"), Folders.OrderOf(id));
        File.Copy(Path.Combine(fixture, "node.json"), Path.Combine(_options.DataDir, "node.json"), overwrite: true);
        var otherKey = new ObjectSeal([1, .. new byte[31]]);
        PoolOptions[] others = [_options with { Name = "node-1" }, _options with { Pool = id.Volume }, _options with { Seal = otherKey }];
        foreach (var other in others)
        {
            await Assert.ThrowsAsync<ConfigurationException>(() => StorageServer.StartSharedAsync(other));
        }

        await RestartAsync();

        var tenant = Assert.Single((await Client.GetNodeAsync(new())).Tenants);
        Assert.Equal((TenantPhase.Stopped, "orders", 7UL, 1UL << 30), (tenant.Phase, tenant.Cluster, tenant.Revision, tenant.QuotaBytes));
    }

    private TenantOrder NewOrder()
    {
        string volume = $"{Guid.NewGuid()}", tls = new TestCertificates(Path.Combine(_folder, volume), volume).Storage;
        return new TenantOrder
        {
            Id = new() { Volume = volume, Placement = $"{Guid.NewGuid()}" },
            Revision = 1,
            Run = 1,
            Variables =
            {
                [Variables.Name] = "storage-0",
                [Variables.Index] = "0",
                [Variables.Copies] = "1",
                [Variables.Segments] = $"storage-0={_server!.GrpcEndpoint}",
                [Variables.TlsDir] = tls,
            },
            Files = { Directory.GetFiles(tls).ToDictionary(file => file, file => ByteString.CopyFrom(File.ReadAllBytes(file))) },
        };
    }

    private async Task<TenantOrder> OpenAsync(TenantOrder? order = null)
    {
        await Client.PutTenantAsync(order ??= NewOrder());
        await UntilAsync(order, TenantPhase.Open);
        return order;
    }

    private async Task<TenantStatus> UntilAsync(TenantOrder order, TenantPhase phase)
    {
        var status = new TenantStatus { Id = order.Id };
        while (status.Phase is TenantPhase.Absent or TenantPhase.Starting)
        {
            status = await Client.AwaitTenantAsync(status, cancellationToken: Wait.Token());
        }

        Assert.True(status.Phase == phase, $"{status}");
        return status;
    }

    private async Task<StatusCode> RefusalAsync(TenantOrder order) =>
        (await Assert.ThrowsAsync<RpcException>(() => Client.PutTenantAsync(order).ResponseAsync)).StatusCode;

    private async Task<string> DiskAsync(TenantOrder order) =>
        (await new SegmentService.SegmentServiceClient(Connect(order.Id.Volume)).GetProcessStateAsync(new())).Segments[0].Disk;

    private SocketsHttpHandler Handler(string volume) =>
        TlsIdentity.Use(new() { UseProxy = false }, TlsIdentity.Open(Path.Combine(_folder, volume, "compute"), volume));

    private GrpcChannel Connect(string volume)
    {
        _channels.Add(GrpcChannel.ForAddress(_server!.GrpcEndpoint, new() { HttpHandler = Handler(volume), DisposeHttpClient = true }));
        return _channels[^1];
    }

    private async Task StopAsync()
    {
        _channels.ForEach(channel => channel.Dispose());
        await (_server?.DisposeAsync() ?? default);
        _server = null;
    }

    private async Task RestartAsync()
    {
        await StopAsync();
        _server = await StorageServer.StartSharedAsync(_options);
        Client = new(Connect(Pool));
    }
}
