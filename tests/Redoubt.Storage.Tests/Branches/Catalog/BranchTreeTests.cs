using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Branches.Catalog;

public sealed class BranchTreeTests
{
    [Fact]
    public async Task A_deleted_parent_serves_its_children_and_goes_with_the_last()
    {
        await using var cluster = await StartAsync(3, groups: 2);
        var parent = await cluster.CreateAsync("parent");
        await cluster.WriteAsync(2, group: 1);
        await cluster.MoveHorizonAsync();

        // The parent has never been opened, and a copy is down.
        await cluster.Volume.StopAsync(2);
        var first = await cluster.CreateAsync(cluster.Request("first", parent));
        var second = await cluster.CreateAsync(cluster.Request("second", parent), copy: 1);
        Assert.Equal((parent.Lsn, "parent"), (first.Lsn, first.ParentName));
        Assert.Empty((await cluster.Volume.Snapshots(0).ListAsync(new() { Volume = parent.Volume })).Snapshots);

        await cluster.DeleteAsync(parent.Volume);
        Assert.Equal("first second", await cluster.NamesAsync());
        await RefusedAsync(Refusal.NoSnapshot, "'parent' has been deleted", () => cluster.CreateAsync(cluster.Request("third", parent)));
        await cluster.DeleteAsync(first.Volume);
        await cluster.UntilGoneAsync(first.Volume);
        Assert.Equal([("parent", true), ("second", false)], (await cluster.ListAsync(hidden: true)).Select(b => (b.Name, b.Hidden)));
        Assert.Equal(1u, (await cluster.Volume.Client(0).GetStateAsync(new SegmentId { Volume = parent.Volume, Group = 1 })).Pins);
        Assert.Equal(1, await cluster.ReadAsync(second, group: 1));

        await cluster.StartAsync(2);
        await cluster.DeleteAsync(second.Volume);
        await cluster.UntilGoneAsync(parent.Volume);
        await Until(
            () => !cluster.Up.Any(i => Directory.Exists(Path.Combine(cluster.Volume.DataDir(i), "volumes", parent.Volume))),
            "the folders go");
    }

    [Fact]
    public async Task A_child_that_races_its_parents_deletion_is_refused_or_keeps_its_parent()
    {
        await using var cluster = await StartAsync(3);
        foreach (uint stage in new uint[] { 0, 2 })
        {
            var parent = await cluster.CreateAsync("parent");
            var child = cluster.Request($"child{stage}", parent);
            var deletion = new Lazy<bool>(() => Wait.ForAsync("the deletion", Task.Run(DeleteAsync)).GetAwaiter().GetResult());
            var racing = cluster.Through(0, _ => new Tampering(message =>
                Assert.True(message is not PutPinRequest put || put.Pin.Branch.Stage != stage || deletion.Value)));
            var error = await Record.ExceptionAsync(() => racing.Maker.CreateAsync(child, default));
            if (stage == 0)
            {
                Assert.Contains("'parent' has been deleted", error?.Message, StringComparison.Ordinal);
                await cluster.UntilGoneAsync(parent.Volume);
            }
            else
            {
                Assert.Null(error);
                Assert.Equal(1, await cluster.ReadAsync(Assert.Single(await cluster.ListAsync())));
            }

            async Task<bool> DeleteAsync()
            {
                await cluster.DeleteAsync(parent.Volume, copy: 1);
                await cluster.Branches(1).Reaper.ReapAsync(default);
                return true;
            }
        }
    }

    [Fact]
    public async Task Depth_is_limited_and_a_branch_can_be_reset_from_its_own_snapshot()
    {
        await using var cluster = await StartAsync(1);
        var branch = await cluster.CreateAsync("b1");
        await cluster.SnapshotAsync("early", branch.Volume);
        string old = branch.Volume;
        branch = await cluster.CreateAsync("b1", r => (r.ParentVolume, r.Replaces, r.Snapshot) = (old, old, "early"));
        for (int depth = 3; depth <= 8; depth++)
        {
            branch = await cluster.CreateAsync(cluster.Request($"b{depth}", branch));
        }

        await RefusedAsync(Refusal.Malformed, "`detach`", () => cluster.CreateAsync(cluster.Request("b9", branch)));
        Assert.Equal("b1 b3 b4 b5 b6 b7 b8", await cluster.NamesAsync());
        Assert.Equal(1, await cluster.ReadAsync(branch));
    }

    [Fact]
    public async Task A_time_in_a_branch_without_commits_is_its_beginning()
    {
        await using var cluster = await StartAsync(1);
        var parent = await cluster.CreateAsync("parent");
        Action<CreateBranchRequest> At(long unixMs) => request => (request.ParentVolume, request.UnixUs) = (parent.Volume, unixMs * 1000);
        Assert.Equal(parent.Lsn, (await cluster.CreateAsync("then", At(parent.CreatedUnixMs))).Lsn);
        await RefusedAsync(Refusal.Horizon, "branch from its parent", () => cluster.CreateAsync("before", At(parent.CreatedUnixMs - 1)));
    }

    [Fact]
    public async Task A_parent_whose_compute_died_during_recovery_says_what_to_do()
    {
        await using var cluster = await StartAsync(1);
        var parent = await cluster.CreateAsync("parent");
        var grant = cluster.Volume.EpochRequest(1);
        grant.Segment.Volume = parent.Volume;
        await cluster.Volume.Client(0).OpenEpochAsync(grant);

        var hurried = cluster.Through(0, _ => new Tampering(_ => cluster.Clocks[0].Skip(TimeSpan.FromSeconds(1))));
        var error = await Record.ExceptionAsync(() => hurried.Maker.CreateAsync(cluster.Request("child", parent), default));
        Assert.Contains("connect to the branch once", error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Expiry_waits_for_a_restore_that_reads_a_snapshot()
    {
        await using var cluster = await StartAsync(1);
        var branch = await cluster.CreateAsync("dev", r => r.ExpiresUnixMs = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds());
        await cluster.SnapshotAsync("mine", branch.Volume);
        await cluster.SnapshotAsync("detach", branch.Volume, neededBy: "cluster shop");
        cluster.Clocks[0].Skip(TimeSpan.FromHours(2));
        Assert.Contains("needed by 'cluster shop'", Assert.Single(await cluster.ListAsync()).Message, StringComparison.Ordinal);

        await cluster.Volume.Snapshots(0).DeleteAsync(new() { Volume = branch.Volume, Name = "detach" });
        cluster.Clocks[0].Skip(TimeSpan.FromMinutes(1));
        Assert.Empty(await cluster.ListAsync());
    }
}
