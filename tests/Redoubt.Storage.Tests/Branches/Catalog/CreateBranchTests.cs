using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Branches.Catalog;

public sealed class CreateBranchTests
{
    [Fact]
    public async Task A_branch_is_made_with_a_zone_down_and_the_zone_learns_of_it()
    {
        await using var cluster = await StartAsync(6);
        await cluster.Volume.StopAsync(0);
        await cluster.Volume.StopAsync(3);
        ulong end = await cluster.WriteAsync(2);
        var request = cluster.Request("dev");
        request.Owner = "somebody's";
        var made = await cluster.CreateAsync(request, copy: 1);
        Assert.Equal(
            (request.Volume, "dev", cluster.Root, "", end, 10UL << 30, "somebody's", 4u),
            (made.Volume, made.Name, made.ParentVolume, made.ParentName, made.Lsn, made.MaxBytes, made.Owner, made.Copies));

        await cluster.WriteAsync(3);
        Assert.Equal(made, await cluster.CreateAsync(request, copy: 2));
        Assert.Equal(2, await cluster.ReadAsync(made.Volume));

        await cluster.StartAsync(0);
        var entry = await cluster.Branches(0).Catalog.LearnAsync(made.Volume, CancellationToken.None);
        Assert.Equal(cluster.Branches(1).Catalog.Find(made.Volume), entry);
        Assert.Equal((await cluster.Volume.StateAsync(1)).Configuration.Generation, entry!.Generation);
        Assert.Equal("dev", await cluster.NamesAsync(0));
    }

    [Fact]
    public async Task Branches_and_snapshots_do_not_see_each_other()
    {
        await using var cluster = await StartAsync(1);
        string file = Path.Combine(cluster.Volume.DataDir(0), "group-0", "segment");
        await cluster.SnapshotAsync("same");
        Assert.Empty(await cluster.ListAsync());
        Assert.DoesNotContain("StoredPins", await File.ReadAllTextAsync(file), StringComparison.Ordinal);

        await cluster.CreateAsync("same");
        Assert.Contains("StoredPins", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        var snapshots = cluster.Volume.Snapshots(0);
        Assert.Equal("same", Assert.Single((await snapshots.ListAsync(new() { Volume = cluster.Root })).Snapshots).Name);
        const string PinName = "branch:same";
        await RefusedAsync(
            Refusal.NoSnapshot, "no snapshot", async () => await snapshots.DeleteAsync(new() { Volume = cluster.Root, Name = PinName }));
        await RefusedAsync(
            Refusal.NoSnapshot, "no snapshot",
            async () => await snapshots.CreateAsync(new() { Volume = cluster.Root, Name = "x", Of = PinName }));
        await RefusedAsync(Refusal.NoSnapshot, "no snapshot", () => cluster.CreateAsync("x", r => r.Snapshot = PinName));
        await RefusedAsync(Refusal.Malformed, "not a valid snapshot name", () => cluster.SnapshotAsync(PinName));

        await snapshots.DeleteAsync(new() { Volume = cluster.Root, Name = "same" });
        await cluster.Volume.StopAsync(0);
        await cluster.StartAsync(0);
        Assert.Equal("same", await cluster.NamesAsync());
    }

    [Fact]
    public async Task Bad_requests_get_a_sentence_and_store_nothing()
    {
        await using var cluster = await StartAsync(1);
        var (first, snapshot) = (await cluster.CreateAsync("first"), await cluster.SnapshotAsync("s"));
        (Refusal, string, Action<CreateBranchRequest>)[] cases =
        [
            (Refusal.Malformed, "'' is not a valid branch name", r => r.Name = ""),
            (Refusal.Malformed, "'Dev' is not a valid branch name", r => r.Name = "Dev"),
            (Refusal.Malformed, "'a?b' is not", r => r.Name = "a\nb"),
            (Refusal.Malformed, "aaa...' is not", r => r.Name = new string('a', 100_000)),
            (Refusal.Malformed, "'../x' is not a valid volume id", r => r.Volume = "../x"),
            (Refusal.Malformed, "in lower case", r => r.Volume = "AAAAAAAA-AAAA-AAAA-AAAA-AAAAAAAAAAAA"),
            (Refusal.Malformed, "exists already", r => r.Volume = cluster.Root),
            (Refusal.Malformed, "a snapshot's id", r => r.Volume = snapshot.Id),
            (Refusal.Malformed, "for branch 'first'", r => r.Volume = first.Volume),
            (Refusal.Malformed, "at most 512 bytes", r => r.Owner = new string('o', 513)),
            (Refusal.Malformed, "size limit", r => r.MaxBytes = ulong.MaxValue),
            (Refusal.Malformed, "is in the past", r => r.ExpiresUnixMs = 1),
            (Refusal.Malformed, "is not a time", r => r.ExpiresUnixMs = -1),
            (Refusal.Malformed, "is not a time", r => r.ExpiresUnixMs = long.MaxValue),
            (Refusal.Malformed, "is not a time", r => r.UnixUs = long.MaxValue),
            (Refusal.Malformed, "is in the future", r => r.UnixUs = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds() * 1000),
            (Refusal.Malformed, "did not exist yet", r => r.Lsn = 0),
            (Refusal.Malformed, "the WAL ends at", r => r.Lsn = ulong.MaxValue),
            (Refusal.NoSnapshot, "no snapshot ''", r => r.Snapshot = ""),
            (Refusal.NoSnapshot, "no parent with volume id ''", r => r.ParentVolume = ""),
            (Refusal.NoSnapshot, "no branch 'other' to reset", r => r.Replaces = first.Volume),
            (Refusal.Taken, "there is a branch 'first' already", r => r.Name = "first"),
            (Refusal.Segment, "asked for 'elsewhere'", r => r.Root = "elsewhere"),
        ];
        foreach (var (refusal, words, change) in cases)
        {
            await RefusedAsync(refusal, words, () => cluster.CreateAsync("other", change));
        }

        await RefusedAsync(Refusal.NoSnapshot, "no branch with volume id", () => cluster.DeleteAsync(snapshot.Id));
        await RefusedAsync(Refusal.Malformed, "the cluster's own", () => cluster.DeleteAsync(cluster.Root));
        Assert.Equal(2u, (await cluster.Volume.StateAsync(0)).Pins);

        cluster.Branches(0).Maker.MaxCount = 1;
        await RefusedAsync(Refusal.Malformed, "at most 1 branches", () => cluster.CreateAsync("second"));
        await cluster.CreateAsync("first", r => r.Replaces = first.Volume);
    }

    [Fact]
    public async Task Of_concurrent_requests_for_a_name_exactly_one_succeeds()
    {
        await using var cluster = await StartAsync(3);
        for (int round = 0; round < 8; round++)
        {
            string name = $"b{round}";
            var made = await Task.WhenAll(Enumerable.Range(0, 4).Select(i => TryAsync(name, i % 3)));
            var winner = Assert.Single(made.OfType<Branch>());
            Assert.Equal(winner.Volume, Assert.Single(await cluster.ListAsync(round % 3), b => b.Name == name).Volume);
        }

        await Until(() => cluster.Up.All(i => cluster.Branches(i).Catalog.View.InForce.Count == 8), "the losers' proposals go");

        async Task<Branch?> TryAsync(string name, int copy)
        {
            try
            {
                return await cluster.CreateAsync(name, copy: copy);
            }
            catch (RpcException e) when (e.Refusal() is Refusal.Taken or Refusal.Contradiction)
            {
                return null;
            }
        }
    }

    [Fact]
    public async Task A_request_that_stopped_half_way_is_invisible_and_goes_on_at_its_point_when_repeated()
    {
        await using var cluster = await StartAsync(3);
        ulong proposed = cluster.End;
        var request = await ProposeAsync(cluster, cluster.Request("half"));
        Assert.Empty(await cluster.ListAsync(1, hidden: true));
        Assert.Null(cluster.Branches(1).Catalog.Find(request.Volume));

        await cluster.WriteAsync(2);
        await cluster.MoveHorizonAsync();
        var made = await cluster.CreateAsync(request, copy: 2);
        Assert.Equal((proposed, (byte)1), (made.Lsn, await cluster.ReadAsync(made.Volume)));
    }

    [Fact]
    public async Task A_proposal_that_nobody_finishes_blocks_no_name_replaces_nothing_and_goes()
    {
        await using var cluster = await StartAsync(3);
        var dead = await ProposeAsync(cluster, cluster.Request("dev"));
        var made = await cluster.CreateAsync("dev", copy: 1);
        await RefusedAsync(Refusal.Taken, "already", () => cluster.CreateAsync(dead));
        await cluster.UntilGoneAsync(dead.Volume);

        var reset = cluster.Request("dev");
        reset.Replaces = made.Volume;
        await ProposeAsync(cluster, reset);
        await TestVolume.Until(
            async () =>
            {
                // Timers do not notice skipped time; a change of the catalog wakes the reapers.
                Array.ForEach(cluster.Clocks, clock => clock.Skip(TimeSpan.FromMinutes(2)));
                await cluster.DeleteAsync((await cluster.CreateAsync("wake")).Volume);
                return cluster.Branches(0).Catalog.IsGone(reset.Volume);
            },
            "the reset is given up");
        Assert.Equal(made.Volume, Assert.Single(await cluster.ListAsync()).Volume);
        await RefusedAsync(Refusal.Contradiction, "a new volume id", () => cluster.CreateAsync(reset));
    }

    [Fact]
    public async Task A_request_costs_as_little_traffic_with_a_thousand_branches()
    {
        await using var cluster = await StartAsync(3);
        await cluster.CreateAsync("model");
        await cluster.ListAsync();
        var model = cluster.Branches(0).Catalog.View.Named("model")!;
        var many = Enumerable.Range(0, 1000).Select(i => model with
        {
            Id = Guid.NewGuid().ToString("D"),
            Name = $"branch:b{i}",
            Control = new byte[600],
            Branch = model.Branch! with { Stage = BranchStage.Confirmed },
        });
        await cluster.Volume.Snapshots(1).SyncPinsAsync(
            new() { Segment = cluster.Volume.Id(), Pins = { many.Select(p => p.ToMessage()) } });
        await Until(() => cluster.Up.All(i => cluster.Branches(i).Catalog.Entries.Count == 1001), "gossip spreads them");

        long bytes = 0;
        var counted = cluster.Through(0, _ => new Tampering(message => Interlocked.Add(ref bytes, message.CalculateSize())));
        await counted.Maker.CreateAsync(cluster.Request("one-more"), default);
        Assert.InRange(bytes, 1, 100_000);
        Assert.Equal(1002, (await cluster.ListAsync(2)).Length);
        Assert.InRange(new FileInfo(Path.Combine(cluster.Volume.DataDir(0), "group-0", "segment")).Length, 1, 4096);
    }

    /// <summary>As if the process that took the request died before the copies voted to keep the branch.</summary>
    private static async Task<CreateBranchRequest> ProposeAsync(CatalogVolume cluster, CreateBranchRequest request)
    {
        using var death = new CancellationTokenSource();
        var dying = cluster.Through(0, _ => Tampering.Losing(message =>
        {
            if (message is PutPinRequest { Pin.Branch.Stage: (uint)BranchStage.Chosen })
            {
                death.Cancel();
            }

            return death.IsCancellationRequested;
        }));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => dying.Maker.CreateAsync(request, death.Token));
        return request;
    }
}
