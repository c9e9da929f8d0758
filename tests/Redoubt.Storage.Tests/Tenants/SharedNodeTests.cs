using System.Diagnostics;
using System.Globalization;
using System.Net;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Redoubt.Control.Restores;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Hosting;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Tenants;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>Many tenants on one node.</summary>
/// <remarks>Alone: threads and memory are counted over the whole process.</remarks>
[Collection(typeof(AloneCollection))]
public sealed class SharedNodeTests : IAsyncLifetime
{
    private static readonly MethodDescriptor[] Methods =
    [
        .. new[]
        {
            SegmentService.Descriptor, SnapshotService.Descriptor, BranchService.Descriptor, HistoryService.Descriptor,
            LoadService.Descriptor,
        }.SelectMany(service => service.Methods),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-tenants-").FullName;
    private StorageServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await StorageServer.StartSharedAsync(new NodeOptions
    {
        Name = "node",
        DataDir = Path.Combine(_folder, "node"),
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        HttpListen = new IPEndPoint(IPAddress.Loopback, 0),
        LogFileBytes = NodeOptions.MinLogFileBytes,
        IdleAfter = TimeSpan.FromSeconds(4),
        RehearseAfter = TimeSpan.FromHours(1),
        LogSilence = TimeSpan.FromHours(1),
    });

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_tenant_refuses_its_own_certificate_under_a_name_of_another_namespace()
    {
        var tenant = new TestTenant(_server, _folder, PgVersion.Pg17);
        Uri[] addresses = [_server.GrpcEndpoint];
        tenant.Options = tenant.Options with { Segments = addresses };
        await tenant.AddAsync();

        // The copy calls itself at the address that it was opened with, which must be on loopback.
        addresses[0] = new Uri("https://shop-storage-0.shop-storage.live.svc:7000");
        using var channel = tenant.Connect();
        var client = new SegmentService.SegmentServiceClient(channel);

        Assert.True((await AskAsync("live")).Joined);
        Assert.Equal(Refusal.Forbidden, (await Assert.ThrowsAsync<RpcException>(() => AskAsync("restored"))).Refusal());

        Task<SegmentState> AskAsync(string ns) =>
            client.GetStateAsync(tenant.Segment, new Metadata { { "host", $"shop-storage-0.shop-storage.{ns}.svc:7000" } }).ResponseAsync;
    }

    [Fact]
    [Full]
    public async Task One_of_a_hundred_is_restored_damaged_and_removed_while_the_others_commit_and_idle_ones_cost_little()
    {
        var tenants = await AddAsync(4);
        await UntilIdleAsync(tenants);
        var few = Usage();
        tenants.AddRange(await AddAsync(96));

        var life = RestoreDamageAndRemoveAsync(source: tenants[0]);
        for (int turn = 0; turn < 99 || !life.IsCompleted; turn++)
        {
            await tenants[1 + (turn % 99)].CommitAsync();
        }

        await life;
        await UntilIdleAsync(tenants);
        var many = await Wait.ForAsync("the threads of jobs to end", () => Task.FromResult(Usage()), now => now.Threads <= few.Threads + 8);
        Console.WriteLine($"4 idle tenants: {few}; 100: {many} (threads, KiB)");
        Assert.InRange((many.Kib - few.Kib) / 96, long.MinValue, 1536);
        foreach (var tenant in tenants)
        {
            await tenant.VerifyAsync();
        }
    }

    [Fact]
    public async Task An_apply_that_does_not_end_holds_up_neither_the_reads_nor_the_WAL_of_a_neighbour()
    {
        var tenants = await AddAsync(2);
        var (slow, other) = (tenants[0].Tenant.Open!.Segments[0], tenants[1].Tenant.Open!.Segments[0]);
        using var writer = tenants[0].OpenLog();
        using var goOn = new ManualResetEventSlim();
        using (var lease = slow.Store.Acquire())
        {
            lease.Store.Unpark();
            await Wait.UntilAsync("a store that hangs when it opens", () => lease.Store.TryPark(holders: 3, opening: goOn.Wait));
        }

        Task? waiting = null;
        try
        {
            using var stream = tenants[0].Append(1);
            await Wait.UntilAsync("its WAL to be durable", () => slow.ApplyLag > 0);
            using var load = tenants[1].Append(600);
            await Wait.UntilAsync("the neighbour's WAL to be applied", () => other.State().Applied + (4 << 20) > tenants[1].End);

            waiting = tenants[0].VerifyAsync();
            await Wait.UntilAsync("its read to wait", () => slow.IsApplyAwaited || waiting.IsCompleted);
            await tenants[1].CommitAsync();
            Assert.True(slow.ApplyLag > 0);
        }
        finally
        {
            goOn.Set();
            await (waiting ?? Task.CompletedTask).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await tenants[0].VerifyAsync();
    }

    [Fact]
    [Soak]
    public async Task Tenants_that_write_at_full_speed_starve_neither_the_commits_nor_the_lease_of_a_neighbour()
    {
        var tenants = await AddAsync(7);
        using var channel = tenants[0].Connect();
        var client = new SegmentService.SegmentServiceClient(channel);
        var request = new ConfirmEpochRequest { Segment = new() { Volume = tenants[0].Id }, Epoch = 1 };
        var clock = Stopwatch.StartNew();
        var floods = Task.WhenAll(tenants.Skip(1).Select(tenant => Task.Factory.StartNew(
            () => Flood(tenant), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        List<(TimeSpan Lease, TimeSpan Commit)> rounds = [];
        while (!floods.IsCompleted)
        {
            var began = clock.Elapsed;
            Assert.NotNull((await client.ConfirmEpochAsync(request)).Vote);
            var confirmed = clock.Elapsed;
            await tenants[0].CommitAsync();
            rounds.Add((confirmed - began, clock.Elapsed - confirmed));
        }

        await floods;
        var (lease, commit) = (rounds.Max(round => round.Lease), rounds.Max(round => round.Commit));
        Console.WriteLine($"{rounds.Count} rounds in {clock.Elapsed}; the longest ConfirmEpoch: {lease}, commit and read: {commit}");
        Assert.InRange(lease + commit, TimeSpan.Zero, clock.Elapsed / 3);

        static void Flood(TestTenant tenant)
        {
            for (int batch = 0; batch < 4; batch++)
            {
                tenant.Append(1000).Dispose();
            }
        }
    }

    [Fact]
    public async Task No_call_and_no_stream_takes_the_certificate_of_another_tenant()
    {
        var tenants = await AddAsync(2);
        var (victim, other) = (tenants[0], tenants[1]);

        // The other tenant's CA signs a certificate for the victim's volume, and its holder trusts the victim's CA.
        string folder = other.Certificates.Make("forged", victim.Id);
        File.Copy(Path.Combine(victim.Certificates.Compute, "ca.crt"), Path.Combine(folder, "ca.crt"), overwrite: true);
        var forged = TlsIdentity.Open(folder, victim.Id);
        using var own = other.Connect();
        using var foreign = other.Connect(forged);
        var answered = new List<string>();
        foreach (var method in Methods)
        {
            Assert.NotNull(await BranchCertificateTests.ErrorOfAsync(foreign, method, victim.Id));
            var error = await BranchCertificateTests.ErrorOfAsync(own, method, victim.Id);
            if (error?.Refusal() != Refusal.Segment && error?.StatusCode != StatusCode.NotFound)
            {
                answered.Add(method.Name);
            }
        }

        // The first two name no volume, and describe the caller's own tenant. The third is refused for everybody.
        Assert.Equal(["GetProcessState", "ListLoadVolumes"], answered.Order(StringComparer.Ordinal));
        var state = await new SegmentService.SegmentServiceClient(own).GetProcessStateAsync(new ProcessStateRequest());
        Assert.Equal(other.Id, Assert.Single(state.Segments).Segment.Volume);
        Assert.InRange(_server.Metrics.RefusedFor(Refusals.Certificate), Methods.Length, double.MaxValue);

        foreach (uint magic in new[] { LogStream.Magic, PageStream.Magic, TailStream.Magic, StoreStream.Magic })
        {
            using var asOther = TlsStream.Connect(_server.GrpcEndpoint.Port, magic, other.Identity);
            asOther.Stream.Write(new StreamHello(magic, victim.Id, 0, 1).Encode());
            Assert.Equal(0, asOther.Stream.Read(new byte[1]));

            double refused = _server.Metrics.RefusedFor(Refusals.Certificate);
            using var asVictim = TlsStream.Connect(_server.GrpcEndpoint.Port, magic, forged);
            Assert.True(asVictim.IsClosed());
            await CertificateRefusals.ReachAsync(_server.Metrics, refused + 1);
        }

        await victim.CommitAsync();
    }

    [Fact]
    public async Task A_tenant_is_refused_twice_without_TLS_and_in_the_folder_of_another()
    {
        var (first, next) = ((await AddAsync(1))[0].Options, new TestTenant(_server, _folder, PgVersion.Pg17).Options);

        Assert.All(
            [first, next with { Tls = null }, next with { DataDir = first.DataDir }, next with { Volume = ".." }],
            options => Assert.Throws<ConfigurationException>(() => _server.Tenants.Add(options)));
    }

    /// <summary>The threads outside the runtime's pool, and the anonymous memory.</summary>
    private static (int Threads, long Kib) Usage()
    {
        ProcessMemory.Release();
        string line = File.ReadLines("/proc/self/status").First(l => l.StartsWith("RssAnon:", StringComparison.Ordinal));
        int threads = Directory.GetDirectories("/proc/self/task").Length - ThreadPool.ThreadCount;
        return (threads, long.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture));
    }

    private static Task UntilIdleAsync(List<TestTenant> tenants) => Wait.UntilAsync(
        "all tenants to be archived and parked",
        () => tenants.TrueForAll(t => t.Archive.End == t.End && t.Archive.Base > 0 && t.Tenant.Open!.IsParked),
        patience: TestVolume.BackgroundPatience);

    private async Task<List<TestTenant>> AddAsync(int count)
    {
        List<TestTenant> added = [];
        for (int i = 0; i < count; i++)
        {
            added.Add(new TestTenant(_server, _folder, i % 2 == 0 ? PgVersion.Pg17 : PgVersion.Pg18));
            await added[i].AddAsync();
            await added[i].OpenEpochAsync();
            await added[i].CommitAsync();
        }

        return added;
    }

    private async Task RestoreDamageAndRemoveAsync(TestTenant source)
    {
        string file = Path.Combine(_folder, "restore.json");
        var point = new ArchivePoint(source.Options.Archive!.Url, null, source.Archive.Base, source.End);
        await File.WriteAllTextAsync(file, RestoreDocument.FromArchive(source.Id, point).ToJson());
        var copy = new TestTenant(_server, _folder, source.Options.PgVersion) { End = source.End, Contents = source.Contents };
        copy.Options = copy.Options with { RestoreFile = file };

        // The restore stalls while the archive's files are locked.
        var locks = Directory.GetFiles(source.ArchiveFolder, "*", SearchOption.AllDirectories).Where(path => path.Contains("/base"))
            .Select(path => File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None)).ToList();
        await copy.AddAsync(until: TenantState.Restoring);
        await RefusesAsync("is restoring");
        await _server.Tenants.RemoveAsync(copy.Tenant);
        await copy.AddAsync(until: TenantState.Restoring);
        locks.ForEach(held => held.Dispose());
        await copy.UntilAsync(TenantState.Open);
        await copy.OpenEpochAsync();
        await copy.VerifyAsync();
        await copy.CommitAsync();

        using var writer = copy.OpenLog();
        await _server.Tenants.RemoveAsync(copy.Tenant);
        Assert.True(writer.IsClosed());

        string segmentFile = Path.Combine(copy.Options.DataDir, "group-0", SegmentFile.FileName);
        byte[] sound = await File.ReadAllBytesAsync(segmentFile);
        await File.WriteAllBytesAsync(segmentFile, sound[..^20]);
        await copy.AddAsync(until: TenantState.Broken);
        await RefusesAsync("cannot open volume");
        await _server.Tenants.RemoveAsync(copy.Tenant);

        await File.WriteAllBytesAsync(segmentFile, sound);
        await copy.AddAsync();
        await copy.CommitAsync();
        await _server.Tenants.RemoveAsync(copy.Tenant);
        await RefusesAsync("");
        Assert.Equal("it names no volume of this node", _server.Refusals.Last);

        async Task RefusesAsync(string words) =>
            Assert.Contains(words, (await Assert.ThrowsAsync<RpcException>(copy.VerifyAsync)).Status.Detail, StringComparison.Ordinal);
    }
}
