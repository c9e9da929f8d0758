using Grpc.Net.Client;
using Redoubt.Cluster.Tests.Gateway;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>The reader's cases that need a cluster of their own, much WAL or much time.</summary>
public sealed class ReaderSoakTests
{
    private static readonly Dictionary<string, string> Logical = new() { ["wal_level"] = "logical" };

    [Fact, Soak]
    public Task A_transaction_of_200_MB_is_decoded_on_a_disk_of_128_MiB() => DecodeLargeAsync(megabytes: 200);

    [Fact, Soak]
    public Task A_transaction_of_a_gigabyte_is_decoded_on_a_disk_of_128_MiB() => DecodeLargeAsync(megabytes: 1000);

    [Fact, Soak]
    public async Task It_decodes_right_after_wal_level_became_logical_and_after_failovers()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 3, replicas: 1);
        await using var reader = new ReaderProcess(cluster, "reader");
        await cluster.ExecuteAsync("CHECKPOINT");
        await cluster.SetParametersAsync(Logical);
        await cluster.DrillAsync("kill", "compute");
        await using var slot = await ReaderSlot.CreateAsync(cluster, "moved");
        using var first = await reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        await cluster.DrillAsync("kill", (await cluster.StatusAsync()).Processes.Single(p => p.Role == ProcessRoles.Replica).Name);
        foreach (bool isPlanned in (bool[])[true, false])
        {
            await slot.ChangeAsync();
            await cluster.WaitForAsync("the replica", s => s.Phase == ClusterPhases.Ready);
            await cluster.Supervisor.Failover.RunAsync(null, isPlanned);
            await cluster.ExecuteAsync("VACUUM FULL pg_class");
            await slot.AssertDecodesAsync(first, await slot.ExpectAsync());
        }

        await cluster.DrillAsync("stop", "storage-0");
        await slot.AssertDecodesAsync(reader, await slot.ExpectAsync());

        // At the pin there is no role postgres.
        await cluster.ExecuteAsync("CREATE ROLE other SUPERUSER LOGIN");
        await using var other = new Npgsql.NpgsqlConnection(cluster.ConnectionString() + ";Username=other");
        await other.OpenAsync();
        await other.ScalarAsync("ALTER ROLE postgres RENAME TO boss");
        string pin = (await reader.AskAsync(ReaderVerbs.Pin, slot.Name)).Lsn!;
        using var snapshot = await reader.OrderAsync(ReaderVerbs.Snapshot, slot.Name, pin);
        Assert.Equal("on", await snapshot.QueryAsync<string>("SHOW is_superuser"));
        await other.ScalarAsync("ALTER ROLE boss RENAME TO postgres");
    }

    [Fact, Soak]
    public async Task A_pin_outlives_the_horizon_and_crashes_and_a_reader_lets_storage_idle()
    {
        await using var cluster = await TestCluster.StartAsync(
            copies: 1, groups: 2, parameters: Logical, change: spec => spec.WithGateway());
        await using var reader = new ReaderProcess(cluster, "reader");
        await using var slot = await ReaderSlot.CreateAsync(cluster, "kept");
        await cluster.ExecuteAsync(slot.Insert(1000));
        string pin = (await reader.AskAsync(ReaderVerbs.Pin, slot.Name, await slot.FlushAsync())).Lsn!;
        cluster.Supervisor.SetComputeVariable("REDOUBT_HORIZON_AGE_MS", "1000");
        await cluster.DrillAsync("kill", "storage-0");
        await cluster.DrillAsync("wipe", "compute");
        await reader.CrashAsync();
        await cluster.ExecuteAsync("DELETE FROM kept");
        await cluster.ExecuteAsync("VACUUM kept");
        ulong vacuumed = Wal.Lsn.Parse(await slot.FlushAsync()).Value;
        await TestCluster.UntilAsync(
            async () =>
            {
                await slot.FlushAsync();
                return (await AttendAsync(cluster)).Horizon > vacuumed;
            },
            "the horizon to pass the pin");
        using (var snapshot = await reader.OrderAsync(ReaderVerbs.Snapshot, slot.Name, pin))
        {
            Assert.Equal(1000, await snapshot.QueryAsync<long>("SELECT count(*) FROM kept"));
        }

        var expected = await slot.ExpectAsync();
        using var decoder = await reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        await slot.AssertDecodesAsync(decoder, expected);
        await cluster.SleepAsync();
        await TestCluster.UntilAsync(
            async () => (await reader.AskAsync(ReaderVerbs.Inspect, slot.Name)).SlotHeldBytes > 0
                && (await AttendAsync(cluster)).State.Idle,
            "storage to be idle");
        await cluster.Supervisor.Host.WakeAsync();
    }

    [Fact, Soak]
    public async Task A_slot_that_the_primary_has_invalidated_is_gone()
    {
        await using var cluster = await TestCluster.StartAsync(
            copies: 1, parameters: new Dictionary<string, string>(Logical) { ["max_slot_wal_keep_size"] = "16MB" });
        await using var reader = new ReaderProcess(cluster, "reader");
        await using var slot = await ReaderSlot.CreateAsync(cluster, "lost");
        Assert.Equal(16 << 20, (await reader.AskAsync(ReaderVerbs.Inspect, slot.Name)).SlotLimitBytes);
        Assert.Null((await reader.AskAsync(ReaderVerbs.Pin, slot.Name)).Error);
        for (int i = 0; i < 3; i++)
        {
            await cluster.ExecuteAsync($"{slot.Insert(1)}; SELECT pg_switch_wal()");
        }

        await cluster.ExecuteAsync("CHECKPOINT");
        await TestCluster.UntilAsync(
            async () => (await reader.AskAsync(ReaderVerbs.Inspect, slot.Name)).SlotHeldBytes is null, "the slot's end");
        var gone = await reader.AskAsync(ReaderVerbs.Decode, slot.Name);
        Assert.Equal((true, "PostgreSQL has invalidated replication slot lost"), (gone.IsGone, gone.Error));
        await TestCluster.UntilAsync(
            async () => (await reader.AskAsync(ReaderVerbs.Snapshot, slot.Name, "0/1")).Error == "the pin at 0/1 does not exist",
            "the pin to go");
    }

    private static async Task DecodeLargeAsync(int megabytes)
    {
        await using var cluster = await TestCluster.StartAsync(copies: 1, parameters: Logical);
        await using var reader = new ReaderProcess(cluster, "reader", diskMb: 128);
        await using var slot = await ReaderSlot.CreateAsync(cluster, "large");
        await cluster.ExecuteAsync("ALTER TABLE large ALTER filler SET STORAGE PLAIN");
        using var decoder = await reader.OrderAsync(ReaderVerbs.Decode, slot.Name);
        int logged = cluster.LogOf("compute").Length;
        await cluster.ExecuteAsync(slot.Insert(megabytes * 250, bytes: 4000));
        var decoding = slot.AssertDecodesAsync(decoder, await slot.ExpectAsync());
        double spilled = 0;
        long most = 0;
        for (; !decoding.IsCompleted; await Wait.AtMostAsync(decoding, 1000))
        {
            spilled = Math.Max(spilled, await reader.MetricAsync("redoubt_cache_spilled_bytes"));
            var used = await Tool.RunAsync("du", ["-sm", reader.DataDir]);
            most = Math.Max(most, long.Parse(used.Output.Split('\t')[0], System.Globalization.CultureInfo.InvariantCulture));
        }

        await decoding;
        Assert.True(spilled > 0, "nothing went to storage");
        Assert.DoesNotContain("force", cluster.LogOf("compute")[logged..], StringComparison.Ordinal);

        // du is not atomic: it may count a file before it was punched, and the next one after it has grown.
        Assert.InRange(most, 1, 160);
    }

    /// <summary>How the first storage process is; the call holds nothing there.</summary>
    private static async Task<AttendReply> AttendAsync(TestCluster cluster)
    {
        var identity = cluster.Paths.Identity(ClusterSpec.Load(cluster.Paths.Spec)!);
        var handler = TlsIdentity.Use(new SocketsHttpHandler { UseProxy = false }, identity);
        using var channel = GrpcChannel.ForAddress(
            cluster.Supervisor.Definitions.First(d => d.Role == ProcessRoles.Storage).Endpoint!,
            new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
        var request = new AttendRequest { Segment = new SegmentId { Volume = cluster.Volume.ToString("D") } };
        return await new SegmentService.SegmentServiceClient(channel).AttendAsync(request);
    }
}
